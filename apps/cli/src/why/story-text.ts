/** Prints an explanation: first the answer, then what happened, then what comes next. */
import type { Verdict } from '@tocsin/api';
import { fromNow, localised, localTime, printable, zoneName, type LocalClock } from './local-time.ts';
import type { MergedStories, MergedStory } from './merge.ts';

/** Maximum number of events. The oldest are left out. */
const STORY_LINES = 60;

/** Separates what the next flushes would do from the rest of the summary. */
function partsOf({ answers: [first], summary }: MergedStory): Record<'answer' | 'next', readonly string[]> {
  const integrations = first?.explanation.groups.flatMap((group) => group.integrations) ?? [];
  const next = new Set(integrations.flatMap((each) => each.next?.text ?? []));
  return { answer: summary.filter((sentence) => !next.has(sentence)), next: [...next] };
}

const VERDICT_WORDS: Readonly<Partial<Record<Verdict, string>>> = {
  'not-wanted': 'not sent on purpose',
  'resolved-untold': 'resolved before anybody was notified',
  'no-group': 'the alert is in no group',
  'not-reached': 'no route leads to the receiver',
};
const verdictWords = (verdict: Verdict): string => VERDICT_WORDS[verdict] ?? verdict.replace('-', ' ');

export function storyText(story: MergedStory, clock: LocalClock): readonly string[] {
  const [first] = story.answers;
  const { answer, next } = partsOf(story);
  const lines = [
    ...answer,
    '',
    ...(first === undefined ? [] : alertLines(first.explanation.alert, clock)),
    '',
    `What happened (local time, ${zoneName(clock)})`,
    ...storyLines(story, clock),
    ...(next.length === 0 ? [] : ['', 'Next', ...next.map((sentence) => `  ${sentence}`)]),
    '',
    'Replicas',
    ...story.answers.map(
      ({ url, explanation }) => `  ${explanation.replica}  ${url}  ${verdictWords(explanation.verdict)}`,
    ),
    ...story.unanswered.map(({ url, error }) => `  no answer from ${url}: ${error}`),
  ];
  return lines.map((line) => printable(localised(clock, line)));
}

/** Prints only the answer for each alert, after a line that counts the verdicts. */
export function storiesText(
  { alerts, leftOut, unanswered }: MergedStories,
  clock: LocalClock,
): readonly string[] {
  const counts = [...new Set(alerts.map(({ verdict }) => verdict))].map(
    (verdict) => `${verdictWords(verdict)}: ${alerts.filter((each) => each.verdict === verdict).length}`,
  );
  const shown = leftOut === 0 ? '' : `; these are ${alerts.length} of them`;
  const lines = [
    `${alerts.length + leftOut} alerts match${shown} (${counts.join(', ')}).`,
    ...alerts.flatMap((story) => [
      '',
      ...story.answers
        .slice(0, 1)
        .flatMap(({ explanation }) => alertLines({ ...explanation.alert, source: null }, clock)),
      ...partsOf(story).answer.map((sentence) => `  ${sentence}`),
    ]),
    '',
    ...(leftOut === 0
      ? []
      : [`${leftOut} more ${leftOut === 1 ? 'is' : 'are'} left out. Add matchers to see others.`]),
    'To see all that happened to one alert, run tocsin why --fingerprint FINGERPRINT.',
    ...unanswered.map(({ url, error }) => `No answer from ${url}: ${error}`),
  ];
  return lines.map((line) => printable(localised(clock, line)));
}

function alertLines(
  {
    labels,
    state,
    startsAt,
    endsAt,
    fingerprint,
    source,
  }: MergedStory['answers'][number]['explanation']['alert'],
  clock: LocalClock,
): readonly string[] {
  const text = Object.entries(labels)
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
    .join(', ');
  const at = (words: string, time: string | null): string =>
    time === null ? '' : `${words} ${localTime(clock, Date.parse(time))}`;
  const times =
    state === 'resolved' ? at(' at', endsAt) + at(', started at', startsAt) : at(' since', startsAt);
  return [
    `Alert {${text}}`,
    `  ${state === 'unknown' ? 'not known' : state}${times}, fingerprint ${fingerprint}`,
    ...(source !== null ? [`  comes from ${source}`] : []),
  ];
}

function storyLines({ story, answers }: MergedStory, clock: LocalClock): readonly string[] {
  if (story.length === 0) return ['  no decisions about this alert are recorded'];
  const isOne = new Set(answers.map(({ explanation }) => explanation.replica)).size < 2;
  const shown = story.slice(-STORY_LINES);
  const left = story.length - shown.length;
  const rows = shown.map(({ at, replica, text, times, lastAt }) => {
    const when = Date.parse(at);
    const again = times === 1 ? '' : ` (${times} times, last ${localTime(clock, Date.parse(lastAt))})`;
    return [localTime(clock, when), fromNow(clock, when), isOne ? '' : replica, `${text}${again}`] as const;
  });
  const width = (column: 0 | 1 | 2): number => Math.max(...rows.map((row) => row[column].length));
  const [first, second, third] = [width(0), width(1), width(2)];
  return [
    ...(left === 0 ? [] : [`  … ${left} earlier events are left out; use --output json to see all`]),
    ...rows.map(([at, ago, replica, text]) =>
      ['', at.padEnd(first), ago.padStart(second), ...(isOne ? [] : [replica.padEnd(third)]), text].join(
        '  ',
      ),
    ),
  ];
}
