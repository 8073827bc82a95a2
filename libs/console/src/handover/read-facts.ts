/** Reads everything that a handover contains. An answer that fails leaves the others usable. */
import {
  getAcks,
  getEpisodes,
  getNotifications,
  getProblems,
  getReceiversHealth,
  getRules,
  getSilencePage,
  type NotificationPage,
} from '@tocsin/api';
import { replicasQuery } from '../shared/replicas.ts';
import { call, hasSchedulers } from '../shared/server.ts';
import { iso } from '../shared/words.ts';
import type { Facts, Messages } from './report.ts';
import { type Shift } from './shift.ts';

const MESSAGE_PAGES_MAX = 5;

const orError = <T>(reading: Promise<T>): Promise<T | Error> =>
  reading.catch((error: unknown) => error as Error);

export async function readFacts(shift: Shift): Promise<Facts> {
  const from = iso(shift.since);
  const [problems, replicas, acks, silences, receivers, rules, episodes, messages] = await Promise.all([
    orError(call(getProblems, { limit: 100, fold: 12 })),
    orError(replicasQuery.queryFn()),
    orError(call(getAcks, {})),
    orError(call(getSilencePage, { expired: false, usage: true, sort: 'endsAt', limit: 500 })),
    orError(call(getReceiversHealth, {})),
    hasSchedulers ? orError(call(getRules, { only: 'failing', limit: 500 })) : undefined,
    orError(call(getEpisodes, { from, state: 'ended', sort: 'longest', fold: 1, heartbeats: false })),
    orError(readMessages(from)),
  ]);
  return { shift, problems, replicas, acks, silences, receivers, rules, episodes, messages };
}

async function readMessages(from: string): Promise<Messages> {
  const pages: NotificationPage[] = [];
  let next: string | null = '';
  while (next !== null && pages.length < MESSAGE_PAGES_MAX) {
    const page: NotificationPage = await call(getNotifications, {
      from,
      to: next,
      outcome: 'delivered',
      limit: 1_000,
    });
    pages.push(page);
    ({ next } = page);
  }
  return {
    // Messages about ends and about the watchdog wake nobody.
    sent: pages
      .flatMap(({ notifications }) => notifications)
      .filter(({ firing, isHeartbeat }) => firing > 0 && isHeartbeat !== true)
      .map(({ at, groupLabels, receiver }) => ({ at, groupLabels, receiver })),
    unknownBefore: next,
    missingReplicas: pages.flatMap(({ missingReplicas }) => missingReplicas),
  };
}
