/** Writes a draft as commands for a POSIX shell. Labels come from alerts, so nothing in them may be interpreted. */
import { postRecurringSilence, postSilences } from '@tocsin/api';
import { requestOf, type Draft, type Period } from './draft.ts';

interface Server {
  /** The address has no slash at its end. */
  readonly url: string;
  readonly tenant: string;
}

const quoted = (word: string): string =>
  /^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;

export function tocsinCommand(
  { lists, period, startsAt, endAfterQuiet, comment, createdBy }: Draft,
  server: Server,
): string {
  const values = {
    ...periodFlags(period),
    start: startsAt,
    'end-after-quiet': endAfterQuiet,
    comment,
    author: createdBy,
    ...server,
  };
  const flags = Object.entries(values).flatMap(([name, value]) =>
    value === '' ? [] : [`--${name}=${quoted(value)}`],
  );
  const command =
    period.kind === 'recurring'
      ? 'recurring add'
      : period.kind === 'resolved'
        ? 'add --until-resolved'
        : 'add';
  return lists
    .map((list) => ['tocsin silence', command, ...flags, '--', ...list.map(quoted)].join(' '))
    .join('\n');
}

function periodFlags(period: Period): Readonly<Record<string, string>> {
  if (period.kind === 'resolved') return {};
  if (period.kind === 'hours') return { duration: `${period.hours}h` };
  if (period.kind !== 'recurring') return { end: period.endsAt };
  const { from, to, timeZone, weekdays, daysOfMonth } = period.schedule;
  return {
    from,
    to,
    'time-zone': timeZone,
    weekdays: weekdays.join(','),
    'days-of-month': daysOfMonth.join(','),
  };
}

export function curlCommand(draft: Draft, { url, tenant }: Server): string {
  const { body, isRecurring } = requestOf(draft);
  const { path } = isRecurring ? postRecurringSilence : postSilences;
  const headers = ['Content-Type: application/json', ...(tenant === '' ? [] : [`X-Scope-OrgID: ${tenant}`])];
  return [
    'curl',
    `${url}/api/v2/tocsin/${path}`,
    ...headers.flatMap((header) => ['-H', header]),
    '-d',
    JSON.stringify(body),
  ]
    .map(quoted)
    .join(' ');
}
