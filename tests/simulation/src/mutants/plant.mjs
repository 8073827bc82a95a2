// Plants the bug in $MUTANT while Node.js loads the source. It is JavaScript, because it has to run before tsx does.
import { register } from 'node:module';
import { isMainThread } from 'node:worker_threads';

if (isMainThread) register(import.meta.url);

const { file, replace, by } = JSON.parse(process.env.MUTANT);

export async function load(url, context, next) {
  const loaded = await next(url, context);
  if (!url.endsWith(`/${file}`)) return loaded;
  const source = String(loaded.source);
  if (!source.includes(replace)) throw new Error(`${file} no longer contains ${replace}`);
  return { ...loaded, source: source.replace(replace, () => by) };
}
