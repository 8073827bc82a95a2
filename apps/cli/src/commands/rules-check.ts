/** `tocsin rules check`: would the scheduler accept these rule files, and Prometheus their expressions? */
import { AppError } from '@tocsin/kernel';
import { decodeProvisioningFile, dialectOf, lintRules, PROMQL_FEATURES } from '@tocsin/evaluation';
import {
  isProvisioning,
  promqlProblem,
  queriesOf,
  type FileDeps,
  type LoadedFile,
  type LoadedGroup,
  type RuleQuery,
} from '@tocsin/scheduler-service';
import { CommandFailure, outputOf, printJson, type Command } from '../command.ts';
import { printable } from '../output/table.ts';
import { loadRuleFiles, missingMetricWarnings, ruleFileDeps, sourceAt } from '../rules/rule-source.ts';

const LANGUAGES: Readonly<Record<string, string>> = {
  promql: 'PromQL',
  metricsql: 'MetricsQL',
  logql: 'LogQL',
};

export const rulesCheck: Command = {
  words: 'FILE...',
  summary: 'checks rule files of Prometheus, Mimir, vmalert and Grafana, and the PromQL in them',
  details: [
    'It needs no Prometheus. Queries in other languages are listed as not parsed. The exit code is 1 if a file has an error, or if no file has a rule.',
    `As with promtool, experimental parts of PromQL need --enable-feature: ${PROMQL_FEATURES.join(', ')}.`,
  ],
  flags: {
    language: {
      type: 'string',
      default: 'promql',
      values: Object.keys(LANGUAGES),
      doc: 'language of the queries that do not name the type of their data source',
    },
    'prometheus.url': {
      type: 'string',
      default: '',
      doc: 'URL of your Prometheus server; warns about rules over metrics that it does not have',
    },
    'lint-fatal': { type: 'boolean', doc: 'exit with 1 if there are warnings' },
  },
  run: async (args, deps) => {
    if (args.words.length === 0) throw AppError.invalid('name at least one rule file');
    const [url, fileDeps] = [args.text('prometheus.url'), ruleFileDeps(deps)];
    const files = await loadRuleFiles(args.words, sourceAt(url || 'http://127.0.0.1', deps), fileDeps, deps);
    const groups = files.flatMap((file) => file.groups);
    const warnings = [
      ...lintRules(groups.flatMap((each) => (each.kind === 'prometheus' ? [each.group] : []))),
      ...(url === '' ? [] : await missingMetricWarnings(groups)),
    ];
    const language = LANGUAGES[args.text('language')] ?? 'PromQL';
    const features = args.text('enable-feature').split(',');
    const results = files.map((file) => {
      const written = writtenGroups(file, fileDeps);
      const { notParsed, problems } = checkQueries(written.flatMap(queriesOf), language, features);
      const inFile = (line: string): string => `${file.file}: ${line}`;
      const rules = written.reduce((sum, { group }) => sum + group.rules.length, 0);
      return {
        file: file.file,
        rules,
        problems: [...file.problems, ...problems.map(inFile)],
        notParsed: notParsed.map(inFile),
        warnings: [
          ...file.warnings,
          // The groups of a second namespace are in `FILE#NAMESPACE`.
          ...warnings.filter((line) => line.startsWith(inFile('')) || line.startsWith(`${file.file}#`)),
        ],
      };
    });
    if (outputOf(args) === 'json') printJson(deps, results);
    else {
      for (const result of results) {
        deps.print(printable(`Checking '${result.file}'  ${verdictOf(result)}`));
        for (const problem of result.problems) deps.print(printable(`  ${problem}`));
        for (const query of result.notParsed) deps.print(printable(`  not parsed: ${query}`));
        for (const warning of result.warnings) deps.print(printable(`  warning: ${warning}`));
      }
    }
    const problems = results.flatMap((result) => result.problems);
    const hasDialect = problems.some((problem) => /; it looks like \w+$/.test(problem));
    if (problems.length > 0)
      throw new CommandFailure(
        hasDialect ? 'for VictoriaMetrics or Loki, add --language=metricsql or --language=logql' : '',
      );
    if (results.every(({ rules }) => rules === 0))
      throw new CommandFailure('nothing was checked, because no file has a rule');
    if (args.is('lint-fatal') && results.some((result) => result.warnings.length > 0))
      throw new CommandFailure('');
  },
};

interface QueryFindings {
  readonly problems: readonly string[];
  readonly notParsed: readonly string[];
}

function verdictOf({ notParsed, problems, rules }: QueryFindings & { readonly rules: number }): string {
  if (problems.length > 0) return 'FAILED';
  if (rules === 0) return 'NO RULES';
  return `${notParsed.length > 0 ? 'PARTLY CHECKED' : 'SUCCESS'}: ${rules} rules`;
}

/** A provisioning file is read again, because a scheduler only loads the rules of one organisation. */
function writtenGroups({ groups, text }: LoadedFile, deps: FileDeps): readonly LoadedGroup[] {
  if (typeof text !== 'string' || !isProvisioning(text, deps)) return groups;
  return decodeProvisioningFile(deps.readDocument(text), deps.variables).groups.map((group) => ({
    kind: 'grafana',
    group,
    sources: new Map(),
  }));
}

function checkQueries(
  queries: readonly RuleQuery[],
  chosen: string,
  features: readonly string[],
): QueryFindings {
  const [problems, notParsed]: [string[], string[]] = [[], []];
  for (const query of queries) {
    const language = languageOf(query, chosen);
    // MetricsQL extends PromQL, so most of its expressions can be parsed.
    const isTried = language === 'PromQL' || language === 'MetricsQL';
    const problem = isTried ? promqlProblem(query, features) : '';
    if (problem === undefined) continue;
    if (language === 'PromQL') problems.push(problem);
    else notParsed.push(`${query.where}: ${language}`);
  }
  return { problems, notParsed };
}

function languageOf({ expr, isGrafana, sourceType }: RuleQuery, chosen: string): string {
  if (!isGrafana) return chosen;
  if (sourceType === 'loki') return 'LogQL';
  if (sourceType.includes('prometheus')) return chosen === 'MetricsQL' ? chosen : 'PromQL';
  if (sourceType !== '') return `for a data source of the type ${sourceType}`;
  // One file of Grafana can have queries for several data sources, so a flag cannot describe all of them.
  if (expr === '') return 'for a data source of an unknown type';
  return dialectOf(expr)?.name === 'LogQL' ? 'LogQL' : chosen;
}
