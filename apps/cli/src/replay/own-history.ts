/** Reads the past of the cluster at `--url`, which may be an alertmanager or the gateway. */
import { latestSent, type Recording, type SentMessages } from '@tocsin/alertmanager-features';
import { getNotifications, getRecording, NOTIFICATIONS_MAX } from '@tocsin/api';
import { AppError, type WallMs } from '@tocsin/kernel';
import { createMatcher, LabelSet } from '@tocsin/model';
import { withoutPassword, type AlertmanagerClient } from '../alertmanager-client.ts';
import type { Arguments } from '../arguments.ts';
import { call } from '../call-endpoint.ts';
import { CommandFailure, type CommandDeps } from '../command.ts';
import { periodOf } from './period.ts';

/** The latest pages are enough to judge a replay. */
const PAGES_MAX = 20;

const iso = (at: WallMs): string => new Date(at).toISOString();
const msOf = (time: string | null | undefined): WallMs | undefined =>
  typeof time === 'string' ? Date.parse(time) : undefined;

/** The episodes begin `warmUpMs` before the period. Rejects with AppError or CommandFailure. */
export async function readOwnHistory(
  args: Arguments,
  deps: CommandDeps,
  warmUpMs: number,
): Promise<Recording> {
  const url = args.text('url');
  const { from, to } = periodOf(args, deps.wall());
  const answer = await call(deps.client(url), getRecording, {
    from: iso(from - warmUpMs),
    to: iso(to),
  }).catch((cause: unknown) => {
    if (!(cause instanceof AppError) || cause.code !== 'not-found') throw cause;
    const remedy = 'only Tocsin has such a history; name another source of alerts';
    throw new CommandFailure(`${cause.message}\n${remedy}`, { cause });
  });
  const labelSets = answer.labelSets.map((each) => LabelSet.fromObject(each));
  return {
    source: `the history of ${withoutPassword(url)}`,
    from,
    to,
    episodes: answer.episodes.map((each) => ({
      labels: labelSets[each.labels] ?? LabelSet.empty,
      annotations: labelSets[each.annotations ?? -1],
      startsAt: Date.parse(each.startsAt),
      endsAt: msOf(each.endsAt),
      receivedAt: msOf(each.receivedAt),
      acknowledgedAt: msOf(each.acknowledgedAt),
    })),
    silences: answer.silences.map((each) => ({
      ...each,
      matcherSets: each.matcherSets.map((set) =>
        set.map(({ name, type, value }) => createMatcher(name, type, value)),
      ),
      startsAt: Date.parse(each.startsAt),
      endsAt: Date.parse(each.endsAt),
    })),
    knows: ['annotations', 'silences', 'acknowledgements'],
    warnings: answer.warnings,
  };
}

/** Reads the latest notifications of the period from the ledger. Rejects with AppError. */
export const readSentMessages = (client: AlertmanagerClient, period: Recording): Promise<SentMessages> =>
  latestSent(period, PAGES_MAX, (to) =>
    call(client, getNotifications, { from: iso(period.from), to, limit: NOTIFICATIONS_MAX }),
  );
