/** `tocsin problems` prints the first screen of the console. Its statements come from the same functions. */
import { getBackends, getCluster, getProblems, getReceiversHealth, getRules } from '@tocsin/api';
import type { ProblemPage, ReceiversHealth, ShownProblem } from '@tocsin/api';
import * as words from '@tocsin/console/first-screen';
import { AppError } from '@tocsin/kernel';
import { ifNotFound, isNotFound, type AlertmanagerClient } from '../alertmanager-client.ts';
import { call, flagsAsParameters } from '../call-endpoint.ts';
import { CommandFailure, matcherModeOf, outputOf, printJson, type Command } from '../command.ts';
import { matcherWords } from '../matchers.ts';
import { printable, showDate, table } from '../output/table.ts';

const SUMMARY_CHARS_MAX = 100;

export const problems: Command = {
  words: '[ALERTNAME] [MATCHER...]',
  summary: 'shows what is broken, what to look at first, and who was notified',
  details: [
    'It says "All quiet" only with evidence, such as a recent heartbeat. With the URL of the gateway, it also asks the schedulers. -o json prints the answer of the API.',
  ],
  flags: {
    receiver: { short: 'r', doc: 'only alerts whose receiver matches this regular expression' },
    suppressed: { type: 'boolean', doc: 'also shows problems whose alerts are all silenced or inhibited' },
    limit: { default: '25', doc: 'number of problems, up to 500' },
  },
  run: async (args, deps) => {
    const client = deps.client(args.text('url'));
    const filter = matcherWords(args.words, matcherModeOf(args)).map(String);
    const asked = { ...flagsAsParameters(getProblems, args), filter, fold: filter.length > 0 ? 0 : 1 };
    const page = await call(client, getProblems, asked).catch(explainMissing);
    if (outputOf(args) === 'json') return printJson(deps, page);
    const [replicas, rules, health] = await Promise.all([
      call(client, getCluster, {}).then(words.replicasOf, kept),
      ruleSigns(client).catch(kept),
      call(client, getReceiversHealth, {}).catch(kept),
    ]);
    const { doubts, quiet } = words.assuranceOf({ problems: page, replicas, rules });
    const isCalm = filter.length === 0 && !args.flags.has('receiver') && page.counts.problems === 0;
    const { firing, inhibited, silenced } = page.counts;
    const lines = [
      ...(isCalm ? [`${quiet.kind}: ${quiet.title}. ${quiet.text}`] : leadLines(page)),
      `Alerts: ${firing} firing, ${inhibited} inhibited, ${silenced} silenced`,
      ...[
        ...doubts
          .filter((doubt) => !isCalm || doubt !== quiet.doubt)
          .map(({ text, title }) => `${title}. ${text}.`),
        ...replicaTrouble(replicas, page),
        ...receiverTrouble(health),
      ].map((line) => `! ${line}`),
    ];
    const withDates = (line: string): string =>
      line.replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, (at) => showDate(at, args.text('date.format')));
    for (const line of lines) deps.print(printable(withDates(line)).trimEnd());
    if (isCalm) return;
    deps.print('');
    const head = ['Severity', 'Problem', 'Where', 'Alerts', 'Since', 'Receivers', 'Summary'];
    const rows = page.problems.map((problem) => rowOf(problem, page));
    if (rows.length > 0) for (const line of table([head, ...rows])) deps.print(line.trimEnd());
    for (const note of words.notesOf(page, rows.length)) deps.print(note);
  },
};

/** What cannot be read is shown as unknown, and does not hide the problems. */
function kept(error: unknown): Error {
  if (error instanceof AppError) return error;
  throw error;
}

function explainMissing(error: unknown): never {
  if (!isNotFound(error)) throw error;
  const advice = 'For a Prometheus Alertmanager, use tocsin alert query, or the URL of a gateway.';
  throw new CommandFailure(`${error.message}. ${advice}`, { cause: error });
}

/** Only the gateway has backends. */
async function ruleSigns(client: AlertmanagerClient): Promise<words.Signs['rules']> {
  const list = await call(client, getBackends, {}).catch(ifNotFound);
  return list?.backends.some(({ kind }) => kind === 'scheduler')
    ? call(client, getRules, { only: 'failing', limit: 0 })
    : 'no schedulers';
}

const ageOf = ({ since }: ShownProblem, { at }: ProblemPage): string =>
  words.formatAge(Date.parse(at) - Date.parse(since));

function leadLines(page: ProblemPage): readonly string[] {
  const lead = words.leadOf(page);
  if (lead === undefined) return [];
  const { kind, problem } = lead;
  const where = words.whereOf(problem);
  const inhibits =
    problem.inhibits === 0 ? '' : `; it inhibits ${words.counted(problem.inhibits, 'other alert')}`;
  return [
    `${kind}: ${words.nameOf(problem)}${where && ` (${where})`}, for ${ageOf(problem, page)}${inhibits}`,
    ...[problem.summary, ...words.notifiedSentences(problem).map(({ text }) => text)]
      .filter(Boolean)
      .map((line) => `  ${line}`),
  ];
}

function replicaTrouble(replicas: words.Replicas | Error, { isStarting }: ProblemPage): readonly string[] {
  if (replicas instanceof Error) return [`The state of the replicas is unknown: ${replicas.message}`];
  return [
    ...replicas.missing.map((name) => `The replica ${name} is missing.`),
    ...(isStarting || replicas.isIncomplete
      ? ['Alerts may be missing, because this replica is starting.']
      : []),
    ...(replicas.isReloadRefused ? ['A reload was refused; tocsin doctor says why.'] : []),
  ];
}

function receiverTrouble(health: ReceiversHealth | Error): readonly string[] {
  if (health instanceof Error) return [`The state of the receivers is unknown: ${health.message}`];
  const failing = health.receivers
    .filter(words.isFailing)
    .map(({ error, failingSince, integration, receiver, statusCode }) => {
      const since = failingSince === null ? '' : ` since ${failingSince}`;
      return `${receiver} (${integration}) is failing${since}${error && `: ${words.shortError(error, statusCode)}`}`;
    });
  const missing = health.missingReplicas.join(', ');
  return missing === ''
    ? failing
    : [...failing, `Failed notifications may be missing, because ${missing} did not answer.`];
}

function rowOf(problem: ShownProblem, page: ProblemPage): readonly string[] {
  const { acknowledgement, firing, folded, inhibited, severity, silenced, summary } = problem;
  const receivers = words
    .notifiedOf([problem])
    .map((each) =>
      [`${each.receiver}:`, words.missingPart(each), words.VERDICT_WORDS[each.verdict]]
        .filter(Boolean)
        .join(' '),
    );
  const notes = [
    ...(receivers.length === 0 && firing > 0 ? ['nobody'] : receivers),
    words.escalationMark([problem]),
    acknowledgement === null
      ? ''
      : `${acknowledgement.uncovered > 0 || folded !== undefined ? 'partly ' : ''}taken by ${acknowledgement.createdBy}`,
  ];
  return [
    severity || '-',
    words.nameOf(problem),
    words.whereOf(problem) + (folded === undefined ? '' : ` and ${folded.problems} more`),
    firing === 0 ? `${inhibited + silenced} suppressed` : String(firing + (folded?.alerts ?? 0)),
    ageOf(problem, page),
    notes.filter(Boolean).join('; '),
    summary.length > SUMMARY_CHARS_MAX ? `${summary.slice(0, SUMMARY_CHARS_MAX - 1)}…` : summary,
  ];
}
