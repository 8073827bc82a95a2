import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root, version } from './programs.mjs';

/** Copies the alerts and dashboards. In a release, the alerts link to the runbooks of its tag. */
export function writeMixin(folder) {
  const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: repository } = process.env;
  const base = repository ? `${server}/${repository}/blob/v${version}/` : '';
  const mixin = join(root, 'deploy/mixin');
  mkdirSync(folder, { recursive: true });
  for (const name of readdirSync(mixin).filter((each) => each.includes('.gen.'))) {
    const text = readFileSync(join(mixin, name), 'utf8');
    writeFileSync(join(folder, name), text.replaceAll('runbook_url: ', `runbook_url: ${base}`));
  }
}
