/** Gets the configuration that runs at `--url`. Its secrets stay on the server, which only says which are unchanged. */
import { withRoute } from '@tocsin/alertmanager-config';
import {
  secretsQuestion,
  withVariableNames,
  loadForReplay,
  type ReplayConfiguration,
} from '@tocsin/alertmanager-features';
import { compareSecrets, getRouting } from '@tocsin/api';
import { AppError } from '@tocsin/kernel';
import { withoutPassword } from '../alertmanager-client.ts';
import type { Arguments } from '../arguments.ts';
import { call } from '../call-endpoint.ts';
import { failWith, type CommandDeps } from '../command.ts';
import { loadingOf } from './configuration.ts';

/** Without `changed`, all secrets stay masked. Rejects with AppError or CommandFailure. */
export async function readRunningConfiguration(
  args: Arguments,
  deps: CommandDeps,
  changed?: ReplayConfiguration,
): Promise<ReplayConfiguration> {
  const url = args.text('url');
  const client = deps.client(url);
  const [status, { parts }] = await Promise.all([client.get('status'), call(client, getRouting, {})]);
  const text = (status as { readonly config?: { readonly original?: unknown } }).config?.original;
  if (typeof text !== 'string') throw new AppError('unavailable', 'the server returned no configuration');
  const { files, substitutes } = changed?.secrets ?? {
    files: new Map<string, string>(),
    substitutes: new Map<string, string>(),
  };
  // The text comes from another machine, so it gets neither the files nor the variables of this one.
  const input = {
    ...loadingOf(args),
    name: 'the running configuration',
    written: text,
    environment: () => undefined,
    readSecret: (path: string) => Promise.reject(new AppError('not-found', `${path}: no such file`)),
    readTemplates: () => Promise.resolve([]),
    substitutes,
  };
  const what = `cannot load the configuration of ${withoutPassword(url)}; name its file${changed ? ' with --against' : ''}`;
  const masked = await loadForReplay(input).catch(failWith(`${what}\n`));
  const { unmasking, ...body } = secretsQuestion(
    masked.configuration,
    (changed ?? masked).configuration,
    files,
    (each) => withVariableNames(each, substitutes),
  );
  const answer =
    changed === undefined || body.places.length === 0
      ? undefined
      : await call(client, compareSecrets, { body }).catch((error: unknown) => {
          if (!(error instanceof AppError)) throw error;
          deps.printError(
            `Warning: cannot compare the secrets, so destinations that have one are unchecked: ${error.message}`,
          );
        });
  const document = input.readDocument(text, { areMergesInOrder: true });
  // The status API omits these two settings.
  const routes = parts.find(
    (part) => part.kind === 'routes' && /\b(dedup|notify_after_mute)\b/.test(part.text),
  );
  const part = routes && input.readDocument(routes.text, { areMergesInOrder: true });
  return loadForReplay({
    ...input,
    written: {
      text,
      document: part?.kind === 'map' ? withRoute(document, part.entries[0]?.value) : document,
      templates: parts.filter(({ kind }) => kind === 'template'),
      warnings: [],
      brokenParts: [],
      ...(answer && { restrict: unmasking(answer.matches) }),
    },
  });
}
