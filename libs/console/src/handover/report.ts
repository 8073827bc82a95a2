/**
 * Decides what the next shift must know. The page and the Markdown are both made from this report, so that they say the
 * same. Its texts contain times in UTC, which the page converts.
 */
import type {
  AckList,
  EpisodePage,
  NotificationPage,
  ProblemPage,
  ReceiversHealth,
  RuleList,
  RuleRow,
  SilencePage,
} from '@tocsin/api';
import { assuranceOf, type Assurance, type RuleSigns, type Signs } from '../shared/assurance.ts';
import { isMissed, missingPart, notifiedOf } from '../shared/notified.ts';
import { nameOf, newestOf, rowsOf, shortError, whereOf } from '../shared/problem.ts';
import { isFailing, receiversSummary } from '../shared/receiver-words.ts';
import { counted, formatAge, formatCount, iso, listed } from '../shared/words.ts';
import { matcherText } from '../silences/draft.ts';
import { type Shift } from './shift.ts';

export interface Messages {
  readonly sent: readonly Pick<
    NotificationPage['notifications'][number],
    'at' | 'groupLabels' | 'receiver'
  >[];
  /** Set if there were too many messages to read them all. */
  readonly unknownBefore: string | null;
  readonly missingReplicas: readonly string[];
}

interface Rules extends RuleSigns, Pick<RuleList, 'missingReplicas'> {
  readonly rules: readonly Pick<RuleRow, 'id' | 'name' | 'state' | 'error'>[];
}

export interface Facts {
  readonly shift: Shift;
  readonly problems: ProblemPage | Error;
  readonly replicas: Signs['replicas'];
  readonly acks: AckList | Error;
  readonly silences: SilencePage | Error;
  readonly receivers: ReceiversHealth | Error;
  /** It is undefined if no schedulers are known. */
  readonly rules: Rules | Error | undefined;
  readonly episodes: EpisodePage | Error;
  readonly messages: Messages | Error;
}

export interface Entry {
  readonly name: string;
  /** An address in the console. */
  readonly href?: string;
  readonly urgency?: string | undefined;
  readonly where?: string;
  readonly text: string;
  /** Says who was not notified. */
  readonly failure?: string;
  readonly figure: string;
}

export interface Section {
  readonly title: string;
  readonly note?: string;
  readonly entries: readonly Entry[];
  /** Stands in for the entries if there are none. */
  readonly empty: string;
  readonly isUnknown?: true;
}

type Content = Omit<Section, 'title'>;

export interface Report {
  readonly shift: Shift;
  /** What the next shift has to look after. */
  readonly open: readonly Section[];
  /** What happened in this shift. */
  readonly past: readonly Section[];
  readonly messages: Facts['messages'];
  /** Reasons why the report may be incomplete. */
  readonly warnings: readonly string[];
}

export function reportOf(facts: Facts): Report {
  const { acks, episodes, messages, problems, receivers, replicas, rules, shift, silences } = facts;
  const { doubts, quiet } = assuranceOf({ problems, replicas, rules: rules ?? 'no schedulers' });
  return {
    shift,
    open: [
      section('Open problems', problems, (page) => ({ ...openProblems(page), ...ifQuiet(page, quiet) })),
      section('Acknowledged', acks, (list) => acknowledged(list, known(problems))),
      section('Silences that end in the next shift', silences, (page) => endingSilences(page, shift)),
      section('Failing receivers', receivers, failingReceivers),
      ...(rules === undefined ? [] : [section('Failing rules', rules, failingRules)]),
    ],
    past: [
      section('Ended', episodes, ended),
      section('Noisiest rules', episodes, (page) => noisiest(page, known(messages))),
    ],
    messages,
    warnings: [...doubts.map(({ text, title }) => `${title}. ${text}.`), ...warningsOf(facts)],
  };
}

const known = <T>(answer: T | Error): T | undefined => (answer instanceof Error ? undefined : answer);

const section = <T>(title: string, answer: T | Error, contentOf: (answer: T) => Content): Section =>
  answer instanceof Error
    ? { title, entries: [], empty: `Unknown: ${answer.message}`, isUnknown: true }
    : { title, ...contentOf(answer) };

function warningsOf({ episodes, messages, problems, receivers, rules }: Facts): readonly string[] {
  const missing = [
    ...new Set([episodes, messages, receivers, rules].flatMap((each) => known(each)?.missingReplicas ?? [])),
  ];
  const unknownBefore = known(messages)?.unknownBefore ?? null;
  return [
    missing.length > 0 && `${listed(missing)} did not answer, so this handover may be incomplete.`,
    known(problems)?.isStarting === true && 'This replica is starting, so problems may be missing.',
    known(episodes)?.isCut === true && 'There are too many episodes, so the oldest are not counted.',
    unknownBefore !== null &&
      `There are too many messages, so those before ${unknownBefore} are not counted.`,
  ].filter((warning) => warning !== false);
}

function ifQuiet(page: ProblemPage, { kind, text, title, tone }: Assurance['quiet']): Partial<Content> {
  if (page.problems.length > 0) return {};
  return { empty: `${kind}. ${title}. ${text}`, ...(tone === 'doubtful' && { isUnknown: true }) };
}

function openProblems(page: ProblemPage): Content {
  const open = page.problems.filter(
    (each) => each.acknowledgement?.uncovered !== 0 || each.folded !== undefined,
  );
  const entries = rowsOf(open, new Set()).map((row): Entry => {
    const { problems } = row;
    const first = newestOf(row);
    const count = problems.reduce((sum, { folded }) => sum + 1 + (folded?.problems ?? 0), 0);
    const failed = notifiedOf(problems)
      .filter(isMissed)
      .map((each) => `${each.receiver}${missingPart(each) && `: ${missingPart(each)}`}`);
    return {
      name: nameOf(first),
      href:
        count > 1
          ? `/?filter=${encodeURIComponent(`alertname=${JSON.stringify(nameOf(first))}`)}`
          : `/problems/${first.key}`,
      urgency: first.urgency,
      where: count > 1 ? counted(count, 'problem') : whereOf(first),
      text: (first.key === page.cause?.key ? 'Likely cause. ' : '') + first.summary,
      failure: failed.length === 0 ? '' : `${listed(failed)} not notified`,
      figure: `since ${first.since}`,
    };
  });
  const note =
    page.next === null ? 'not acknowledged' : `the most urgent of ${formatCount(page.counts.problems)}`;
  return { entries, note, empty: 'No problem is waiting for somebody.' };
}

const acknowledged = ({ acks }: AckList, page: ProblemPage | undefined): Content => ({
  empty: 'Nobody has taken a problem.',
  entries: acks.map(({ createdBy, labels, note, problems: [key], until }) => ({
    name: nameOf({ labels, commonLabels: {} }),
    href: key === undefined ? '/' : `/problems/${key}`,
    where: whereOf({ labels: {}, commonLabels: labels }),
    urgency: page?.problems.find((each) => each.key === key)?.urgency,
    text: note === '' ? `Taken by ${createdBy}` : `${createdBy}: ${note}`,
    figure: `until ${until}`,
  })),
});

const endingSilences = ({ silences }: SilencePage, { nextEndsAt }: Shift): Content => ({
  note: `by ${iso(nextEndsAt)}`,
  empty: 'No silence ends by then.',
  entries: silences.flatMap(({ comment, createdBy, hides = 0, id, matchers, ...silence }) => {
    // A silence that lasts until its alerts are resolved is extended, unless it has a latest end.
    const endsAt = silence.untilResolved === true ? silence.latestEndsAt : silence.endsAt;
    if (endsAt === undefined || Date.parse(endsAt) > nextEndsAt) return [];
    return {
      name: matchers.map(matcherText).join(', '),
      href: `/silences?edit-silence=${id}`,
      where: hides === 0 ? 'hides nothing now' : `hides ${counted(hides, 'alert')}`,
      text: `${createdBy}: ${comment}`,
      figure: `ends ${endsAt}`,
    };
  }),
});

const failingReceivers = ({ missingReplicas, receivers }: ReceiversHealth): Content => ({
  empty: `${receiversSummary({ missingReplicas, receivers })}.`,
  entries: receivers
    .filter(isFailing)
    .map(({ error, failingSince, integration, receiver, state, statusCode }) => ({
      name: receiver,
      href: `/delivery?receiver=${encodeURIComponent(receiver)}`,
      where: integration,
      failure: state,
      text: shortError(error, statusCode),
      figure: failingSince === null ? '' : `since ${failingSince}`,
    })),
});

const failingRules = ({ counts: { failing = 0 }, rules }: Rules): Content => ({
  note: failing > rules.length ? `the first ${rules.length} of ${formatCount(failing)}` : '',
  empty: 'No rule is failing.',
  entries: rules
    .filter(({ state }) => state === 'failing')
    .map(({ error, id, name }) => ({ name, href: `/rules/${id}`, text: error ?? '', figure: '' })),
});

const ended = ({ episodes, total }: EpisodePage): Content => ({
  note: total === 0 ? '' : `${counted(total, 'episode')}, the longest of each rule`,
  empty: 'No alert has ended in this shift.',
  entries: episodes.map(({ endsAt, fingerprint, labels, startsAt }) => ({
    name: labels['alertname'] ?? 'Alert',
    href: `/alerts/${fingerprint}`,
    text: whereOf({ labels: {}, commonLabels: labels }),
    figure: `${formatAge(Date.parse(endsAt ?? '') - Date.parse(startsAt))} until ${endsAt}`,
  })),
});

function noisiest({ names }: EpisodePage, messages: Messages | undefined): Content {
  const sent = countsOf(messages?.sent.flatMap(({ groupLabels }) => groupLabels['alertname'] ?? []) ?? []);
  const entries = [...new Set([...sent.keys(), ...names.map(({ alertname }) => alertname)])]
    .map((name) => ({
      name,
      count: sent.get(name) ?? 0,
      alerts: 0,
      flaps: 0,
      ...names.find(({ alertname }) => alertname === name),
    }))
    .filter(({ count, flaps }) => count > 1 || flaps > 0)
    .sort((left, right) => right.count + right.flaps - left.count - left.flaps)
    .map(({ alerts, count, flaps, name }) => ({
      name,
      text: [alerts > 0 && counted(alerts, 'alert'), flaps > 0 && `fired again ${counted(flaps, 'time')}`]
        .filter(Boolean)
        .join(', '),
      figure: count === 0 ? '' : counted(count, 'message'),
    }));
  return { entries, empty: 'No rule stands out.' };
}

/** Returns how often each value occurs, the most frequent first. */
export function countsOf<T>(values: readonly T[]): ReadonlyMap<T, number> {
  const counts = new Map<T, number>();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  return new Map([...counts].sort(([, left], [, right]) => right - left));
}
