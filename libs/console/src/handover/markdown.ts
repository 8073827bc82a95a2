/** Writes a handover as Markdown. It uses lists, because chat programs show no tables. */
import { iso } from '../shared/words.ts';
import { loadOf } from './load.ts';
import type { Entry, Report, Section } from './report.ts';

const PAST_ENTRIES_MAX = 10;

/** `addressOf` turns a path of the console into a whole address. */
export function markdownOf(
  { messages, open, past, shift, warnings }: Report,
  addressOf: (path: string) => string,
): string {
  const line = ({ failure, figure, href, name, text, urgency, where }: Entry): string => {
    const title = href === undefined ? plain(name) : `[${plain(name)}](<${addressOf(href)}>)`;
    const facts = [urgency, where, figure, failure].filter(Boolean).join(', ');
    return `- ${title}${facts && ` (${plain(facts)})`}${text && `: ${plain(text)}`}`;
  };
  const section = ({ empty, entries, note, title }: Section, max: number): readonly string[] => {
    const rest = entries.length > max ? [`- and ${entries.length - max} more`] : [];
    return [
      `## ${title}${note ? ` (${plain(note)})` : ''}`,
      [...entries.slice(0, max).map(line), ...rest].join('\n') || plain(empty),
    ];
  };
  const paragraphs = [
    `# Handover from ${plain(iso(shift.since))} to ${plain(iso(shift.now))}`,
    ...warnings.map((warning) => `> ${plain(warning)}`),
    ...open.flatMap((each) => section(each, Infinity)),
    '## Messages per hour',
    plain(messages instanceof Error ? `Unknown: ${messages.message}` : loadOf(messages, shift).summary),
    ...past.flatMap((each) => section(each, PAST_ENTRIES_MAX)),
  ];
  return `${paragraphs.join('\n\n')}\n`;
}

/** Anybody can write labels and notes, so they must not become links, images or headings. */
const plain = (text: string): string =>
  text
    .replaceAll(/(\d{4}-\d\d-\d\d)T(\d\d:\d\d):[\d.]+Z/g, '$1 $2 UTC')
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/[\\`*[\]<]|\b_|_\b/g, String.raw`\$&`);
