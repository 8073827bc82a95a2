/** Shows the report of a replay in a terminal, or as Markdown for a pull request. Both have the same sections. */
import type { ReplayReport } from '@tocsin/alertmanager-features';
import { formatDuration } from '@tocsin/settings';
import { printable, table } from '../output/table.ts';

/** A comment on GitHub has at most 65,536 characters, so rows and cells are limited. */
const ROWS_MAX = 20;
const CELL_CHARS_MAX = 200;
const NAMES_MAX = 10;

interface Section {
  readonly title: string;
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

type Alerts = Pick<ReplayReport['lost'][number], 'alertname' | 'severity' | 'episodes' | 'example'>;
type Receiver = ReplayReport['receivers'][number];

export const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;
export const listed = (names: readonly string[]): string =>
  names.slice(0, NAMES_MAX).join(', ') +
  (names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : '');
const totalOf = (rows: readonly Alerts[]): string =>
  counted(
    rows.reduce((sum, { episodes }) => sum + episodes, 0),
    'episode',
  );
const duration = (ms: number): string => formatDuration(ms < 1_000 ? ms : Math.round(ms / 1_000) * 1_000);
export const minuteOf = (time: string): string => `${time.slice(0, 10)} ${time.slice(11, 16)}`;

function alertSection<Row extends Alerts>(
  title: string,
  rows: readonly Row[],
  head: readonly string[],
  cellsOf: (row: Row) => readonly string[],
): Section {
  const exampleOf = ({ example }: Row): string =>
    Object.entries(example.labels)
      .filter(([name]) => name !== 'alertname' && name !== 'severity')
      .map(([name, value]) => `${name}=${value}`)
      .join(' ');
  return {
    title: `${title}: ${totalOf(rows)}`,
    head: ['Alert', 'Severity', 'Episodes', ...head, 'Example'],
    rows: rows.map((row) => [
      row.alertname,
      row.severity,
      String(row.episodes),
      ...cellsOf(row),
      exampleOf(row),
    ]),
  };
}

function figureOf({ after, before }: Receiver, figure: 'messages' | 'nightInterruptions'): string {
  const [left, right] = [before, after].map((each) =>
    each.isUnknown ? `unknown (at most ${each[figure]})` : String(each[figure]),
  );
  return left === right ? `${left}` : `${left} -> ${right}`;
}

function sectionsOf(report: ReplayReport): readonly Section[] {
  const shifted = (title: string, rows: ReplayReport['later']): Section =>
    alertSection(title, rows, ['Median', 'At most'], ({ isOpenEnded, maxMs, medianMs }) => [
      duration(medianMs),
      isOpenEnded ? `${duration(maxMs)} or more` : duration(maxMs),
    ]);
  const sections: readonly Section[] = [
    alertSection('Nobody would be notified any more', report.lost, ['Went to', 'Reason'], (row) => [
      row.before.join(', '),
      row.reason,
    ]),
    alertSection(
      'Other destinations',
      report.moved,
      ['No longer to', 'Now to'],
      ({ added, kept, removed, settings }) => [
        removed.join(', ') || (kept.length === 0 ? '(reached nobody)' : '-'),
        `${added.join(', ') || `only ${kept.join(', ')}`}${settings.length === 0 ? '' : `, with another ${settings.join(', ')}`}`,
      ],
    ),
    shifted('Later', report.later),
    shifted('Earlier', report.earlier),
    {
      title: 'Messages, before and after',
      head: ['Receiver', 'Messages', `Interruptions from 22:00 to 08:00 (${report.timeZone})`],
      rows: report.receivers.map((row) => [
        row.renamedFrom === undefined ? row.receiver : `${row.receiver} (was ${row.renamedFrom})`,
        figureOf(row, 'messages'),
        figureOf(row, 'nightInterruptions'),
      ]),
    },
    {
      title: `Unchecked: ${report.unchecked.length}`,
      head: ['Kind', 'What', 'Reason'],
      rows: report.unchecked.map(({ kind, reason, subject }) => [kind, subject, reason]),
    },
    {
      title: `The replay says nothing about ${counted(report.unreachedRoutes.length, 'route')} that no recorded alert reached`,
      head: ['Route', 'Receiver'],
      rows: report.unreachedRoutes.map(({ receiver, route }) => [route, receiver]),
    },
    {
      title: 'Where the replay of the running configuration differs from what was sent',
      head: ['Receiver', 'Sent', 'Replayed', 'In both'],
      rows: (report.trust?.receivers ?? []).map((row) => [
        row.receiver,
        ...[row.sent, row.replayed, row.matched].map(String),
      ]),
    },
  ];
  return sections.filter(({ rows }) => rows.length > 0);
}

const introOf = ({ after, before, episodes, from, source, to }: ReplayReport): string =>
  `Replayed ${counted(episodes, 'episode')} from ${source}, ${minuteOf(from)} to ${minuteOf(to)} UTC, with ${before} and with ${after}.`;

const verdictOf = ({ differences }: ReplayReport): string =>
  differences.length === 0 ? 'No differences.' : `Differences: ${differences.join(', ')}.`;

export function trustNotesOf({ from, trust }: Pick<ReplayReport, 'from' | 'trust'>): readonly string[] {
  if (trust === undefined) return [];
  const { matched, missingReplicas, replayed, sent } = trust;
  const since = trust.from === from ? '' : ` since ${minuteOf(trust.from)} UTC`;
  const share = Math.floor((100 * matched) / (sent + replayed - matched));
  const others = replayed === matched ? 'no others' : counted(replayed - matched, 'other');
  return [
    sent + replayed === 0
      ? `Trust: unknown, because the running configuration sent no message${since}, and neither did its replay.`
      : `Trust: ${share}%. The replay of the running configuration has ${matched} of ${counted(sent, 'message')} sent${since}, and ${others}.`,
    ...(share < 100
      ? [
          'They differ if the configuration has changed in the period, if a receiver has failed, or if the history has gaps.',
        ]
      : []),
    ...missingReplicas.map((name) => `Replica ${name} did not answer, so its messages do not count as sent.`),
  ];
}

function notesOf(report: ReplayReport): readonly string[] {
  const { unknown, warnings } = report;
  const lacking = unknown.filter((fact) => fact !== 'annotations');
  const note = `The source has no ${lacking.join(' or ')}, so the real numbers of messages may be lower.`;
  return [
    ...trustNotesOf(report),
    ...(lacking.length === 0 ? [] : [note]),
    ...warnings.slice(0, ROWS_MAX),
    ...moreOf(warnings),
  ];
}

const moreOf = ({ length }: readonly unknown[]): readonly string[] =>
  length > ROWS_MAX ? [`And ${length - ROWS_MAX} more; -o json shows all.`] : [];

const shortened = (cell: string, charsMax: number): string =>
  cell.length > charsMax ? `${cell.slice(0, charsMax)}...` : cell;

export const reportText = (report: ReplayReport): readonly string[] => [
  printable(introOf(report)),
  ...sectionsOf(report).flatMap(({ head, rows, title }) => {
    const cells = rows.slice(0, ROWS_MAX).map((row) => row.map((cell) => shortened(cell, CELL_CHARS_MAX)));
    return ['', title, ...[...table([head, ...cells]), ...moreOf(rows)].map((line) => `  ${line.trimEnd()}`)];
  }),
  '',
  ...notesOf(report).map(printable),
  verdictOf(report),
];

/** Anybody can send alerts, so their labels must not become links, images, mentions or HTML. */
const escaped = (text: string): string =>
  printable(text)
    .replaceAll(/[\\`*_[\]<>|~&$!]/g, '\\$&')
    .replaceAll(/[@#]|:(?=\/\/)|(?<=www)\./gi, '$&&#8203;');

export function reportMarkdown(report: ReplayReport): readonly string[] {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => escaped(shortened(cell, CELL_CHARS_MAX))).join(' | ')} |`;
  return [
    `### Replay: ${verdictOf(report).toLowerCase().slice(0, -1)}`,
    '',
    escaped(introOf(report)),
    ...sectionsOf(report).flatMap(({ head, rows, title }) => [
      '',
      `#### ${title}`,
      '',
      line(head),
      line(head.map(() => '---')),
      ...rows.slice(0, ROWS_MAX).map(line),
      ...moreOf(rows).flatMap((more) => ['', more]),
    ]),
    ...notesOf(report).flatMap((note) => ['', escaped(note)]),
  ];
}
