/** `tocsin rules check`: would the scheduler accept these rule files? */
import { AppError } from '@tocsin/kernel';
import { dialectOf, lintRules } from '@tocsin/evaluation';
import { missingMetrics, type LoadedFile } from '@tocsin/scheduler-service';
import { CommandFailure, outputOf, printJson, type Command, type CommandDeps } from '../command.ts';
import { printable } from '../output/table.ts';
import type { OwnPrometheus } from '../rules/own-prometheus.ts';
import {
  prometheusBin,
  ruleFileDeps,
  sourceAt,
  loadRuleFiles,
  withPrometheus,
} from '../rules/rule-source.ts';

export const rulesCheck: Command = {
  words: 'FILE...',
  summary: 'checks rule files of Prometheus, Mimir, vmalert and Grafana in the same way as the scheduler',
  details: [
    'If Prometheus is installed, it checks the expressions. Without it, only obvious errors are found.',
  ],
  flags: {
    'prometheus-bin': prometheusBin,
    'prometheus.url': {
      type: 'string',
      default: '',
      doc: 'URL of your Prometheus server; warns about rules over metrics that it does not have',
    },
    'lint-fatal': { type: 'boolean', doc: 'exit with 1 if there are warnings' },
  },
  run: async (args, deps) => {
    if (args.words.length === 0) throw AppError.invalid('name at least one rule file');
    const files = await withPrometheus(args, deps, async (prometheus) => {
      const source = sourceAt(prometheus?.url ?? 'http://127.0.0.1', deps);
      const loaded = await loadRuleFiles(args.words, source, ruleFileDeps(deps), deps);
      return Promise.all(
        loaded.map(async (file) => ({
          file,
          ...(prometheus === undefined
            ? { refused: [], dialects: [] }
            : await checkExpressions(file, prometheus)),
        })),
      );
    });
    const missing = await missingIn(
      files.map(({ file }) => file),
      args.text('prometheus.url'),
      deps,
    );
    const lint = lintRules(
      files.flatMap(({ file }) =>
        file.groups.flatMap((each) => (each.kind === 'prometheus' ? [each.group] : [])),
      ),
    );
    const results = files.map(({ dialects, file, refused }) => ({
      file: file.file,
      rules: file.groups.reduce((sum, { group }) => sum + group.rules.length, 0),
      problems: [...file.problems, ...refused],
      warnings: [
        ...file.warnings,
        ...dialects,
        ...[...lint, ...missing].filter((line) => line.startsWith(`${file.file}: `)),
      ],
    }));
    if (outputOf(args) === 'json') printJson(deps, results);
    else {
      for (const { file, problems, rules, warnings } of results) {
        deps.print(
          printable(`Checking '${file}'  ${problems.length > 0 ? 'FAILED' : `SUCCESS: ${rules} rules`}`),
        );
        for (const problem of problems) deps.print(printable(`  ${problem}`));
        for (const warning of warnings) deps.print(printable(`  warning: ${warning}`));
      }
    }
    const isBad = results.some(
      ({ problems, warnings }) => problems.length > 0 || (args.is('lint-fatal') && warnings.length > 0),
    );
    if (isBad) throw new CommandFailure('');
  },
};

/** Asks the server at this URL which metrics exist. */
async function missingIn(
  files: readonly LoadedFile[],
  url: string,
  deps: CommandDeps,
): Promise<readonly string[]> {
  if (url === '') return [];
  const source = sourceAt(url, deps);
  const groups = files.flatMap((file) =>
    file.groups.flatMap((loaded) => (loaded.kind === 'prometheus' ? [{ ...loaded, source }] : [])),
  );
  const missing = await missingMetrics(groups, { timeoutMs: 30_000, traceparent: '' });
  return missing.map(
    ({ file, group, metric, rule }) =>
      `${file}: group ${JSON.stringify(group)}: ${rule}: there is no metric ${metric}, so this part of the expression finds nothing; check its name and whether it is scraped`,
  );
}

/** Lets Prometheus check the expressions. Those in another language are not its business. */
async function checkExpressions(
  { file, groups }: LoadedFile,
  prometheus: OwnPrometheus,
): Promise<{
  readonly refused: readonly string[];
  readonly dialects: readonly string[];
}> {
  const [refused, dialects]: [string[], string[]] = [[], []];
  const rules = groups.flatMap((loaded) => (loaded.kind === 'prometheus' ? loaded.group.rules : []));
  // One request is enough if all of them are valid and return vectors, as usual.
  const expressions = rules.map(({ expr }) => expr);
  if (rules.length === 0 || (await prometheus.accepts(expressions))) return { refused, dialects };
  for (const loaded of groups) {
    if (loaded.kind !== 'prometheus') continue;
    for (const { expr, name } of loaded.group.rules) {
      const where = `${file}: group ${JSON.stringify(loaded.group.name)}: ${name}: expr`;
      await loaded.source.query
        .instant(expr, 0, { timeoutMs: 10_000, traceparent: '' })
        .catch((cause: unknown) => {
          if (!(cause instanceof AppError)) throw cause;
          const dialect = dialectOf(expr);
          if (dialect === undefined) refused.push(`${where}: ${cause.message}`);
          else
            dialects.push(
              `${where} is ${dialect.name}, which Prometheus cannot evaluate; the data source of this file must be ${dialect.source}`,
            );
        });
    }
  }
  return { refused, dialects };
}
