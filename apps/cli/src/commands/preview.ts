/** `tocsin preview`: who would be notified, and when, if an alert fired now. */
import { getPreview, type Preview } from '@tocsin/api';
import { AppError } from '@tocsin/kernel';
import { parseMatcher } from '@tocsin/model';
import { call } from '../call-endpoint.ts';
import { outputOf, type Command } from '../command.ts';
import { localised, localTime, printable, zoneName, type LocalClock } from '../why/local-time.ts';
import { localClock } from './why.ts';

export const preview: Command = {
  words: 'NAME=VALUE...',
  summary: 'shows who would be notified, and when, if an alert with these labels fired now',
  flags: {
    'resolves-after': { doc: 'resolve the alert after this time, such as 10m; default: it keeps firing' },
    for: { default: '24h', doc: 'how far to look ahead, up to 30d' },
  },
  run: async (args, deps) => {
    if (args.words.length === 0) throw AppError.invalid('at least one NAME=VALUE is needed');
    for (const word of args.words) {
      const { type } = parseMatcher(word, 'fallback').matcher;
      if (type !== '=') throw AppError.invalid(`${word}: expected a label such as alertname=DiskFull`);
    }
    const answer = await call(deps.client(args.text('url')), getPreview, {
      labels: args.words,
      for: args.text('for'),
      resolvesAfter: args.flags.get('resolves-after'),
    });
    if (outputOf(args) === 'json') return deps.print(JSON.stringify(answer));
    for (const line of previewText(answer, localClock(deps))) deps.print(line);
  },
};

function previewText(answer: Preview, clock: LocalClock): readonly string[] {
  const routes = answer.routes.flatMap(({ receiver, items, end, reachedAt, isGroupThere }) => [
    `Receiver ${receiver}${isGroupThere ? ' (joins an existing group)' : ''}`,
    ...(items.length === 0 ? [end === 'limit' ? '  not computed' : '  no notification is sent'] : []),
    ...items.map((item) => {
      const what =
        item.kind === 'notification'
          ? `${item.receiver.integration} ${item.isResolved ? 'notifies: resolved' : 'notifies'} (${item.reason})`
          : item.kind === 'suppressed'
            ? `not sent: ${item.by}`
            : 'no longer suppressed';
      return `  ${localTime(clock, Date.parse(item.at))}  ${`T+${spanText(item.afterMs)}`.padEnd(12)}  ${what}`;
    }),
    ...(end === 'limit' ? [`  … more after ${localTime(clock, Date.parse(reachedAt))}`] : []),
  ]);
  const lines = [
    ...routes,
    '',
    `Local time, ${zoneName(clock)}. Assumptions:`,
    ...answer.assumes.map((sentence) => `  ${sentence}`),
  ];
  return lines.map((line) => printable(localised(clock, line)));
}

function spanText(ms: number): string {
  const seconds = Math.round(ms / 1000);
  const parts = [
    [Math.floor(seconds / 86_400), 'd'],
    [Math.floor(seconds / 3600) % 24, 'h'],
    [Math.floor(seconds / 60) % 60, 'm'],
    [seconds % 60, 's'],
  ] as const;
  const text = parts.map(([amount, unit]) => (amount === 0 ? '' : `${amount}${unit}`)).join('');
  return text === '' ? '0s' : text;
}
