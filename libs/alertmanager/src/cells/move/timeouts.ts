/**
 * @module alertmanager/cells/move/timeouts
 *
 * A sender with an outdated table may repeat an alert to only one of the two cells. So the core postpones every
 * timeout during a move, and this file asks the other cell: shortly before the end for a later one, and after the end
 * whether the alert is over there, too. Without an answer from the whole cell, the alert keeps firing.
 */
import { isEndedBySender, isWholeCell } from '@tocsin/alerting';
import { isPostponed, statedOf, type TenantAlertmanager } from '@tocsin/alertmanager-core';
import { msOf, type Alert } from '@tocsin/model';
import type { CellReplica } from '../cell-links.ts';
import { isAnswer, type Ask, type Input, type Output } from './link.ts';

const ASKED_BEFORE_MS = 6_000;
const ASKED_AT_ONCE = 10_000;
const ANSWER_MS = 2_000;
/** When a sender reaches several replicas, the ends that they compute differ by less than this. */
const END_TOLERANCE_MS = 1_000;
const UNKNOWN = -1;

export function answerEnds({ alerts, parts }: TenantAlertmanager, input: Input<'ends'>): Output<'ends'> {
  alerts.timeouts.check();
  const now = parts.clock.wall();
  return input.fingerprints.map((fingerprint) => {
    const held = alerts.peers.copyOf(fingerprint);
    const stated = held && statedOf(held.alert);
    if (stated !== undefined && isEndedBySender(stated)) return 0;
    const leftMs = stated === undefined ? 0 : Math.ceil(msOf(stated.endsAt) - now);
    // A repeat may be waiting in a socket.
    if (held === undefined || leftMs <= 0) return alerts.timeouts.lateForMs > 0 ? UNKNOWN : 0;
    return held.isEndGuessed || alerts.restored.of(held.alert) !== undefined ? UNKNOWN : leftMs;
  });
}

/** `cells` has the replicas of each other cell that may hold the tenant. */
export async function askForEnds(
  { alerts, parts: { clock } }: TenantAlertmanager,
  cells: readonly (readonly CellReplica[])[],
  ask: Ask,
): Promise<void> {
  const askedAt = clock.wall();
  const ending: Alert[] = [];
  for (const { alert } of alerts.peers.copies()) {
    const stated = statedOf(alert);
    const leftMs = msOf(stated.endsAt) - askedAt;
    if (isPostponed(alert) || (leftMs > 0 && leftMs <= ASKED_BEFORE_MS && !isEndedBySender(alert)))
      ending.push(stated);
  }
  for (let from = 0; from < ending.length; from += ASKED_AT_ONCE) {
    const asked = ending.slice(from, from + ASKED_AT_ONCE);
    const input = { fingerprints: asked.map(({ labels }) => labels.fingerprint) };
    const byCell = await Promise.all(
      cells.map(async (replicas) => {
        const answers = await Promise.all(replicas.map((each) => ask(each, 'ends', input, ANSWER_MS)));
        return answers.filter(isAnswer);
      }),
    );
    const answers = byCell.flat();
    if (answers.length === 0) return;
    const isCertain = byCell.every(isWholeCell) && alerts.timeouts.lateForMs === 0;
    for (const [index, stated] of asked.entries()) {
      const { fingerprint } = stated.labels;
      const held = alerts.get(fingerprint);
      if (held === undefined || statedOf(held) !== stated) continue;
      const ends = answers.map(({ output }) => output?.[index] ?? 0);
      // Counting from the answer would move the end a little with each exchange, forever.
      const latest = askedAt + Math.max(...ends);
      const end = msOf(stated.endsAt);
      const now = clock.wall();
      if (latest > Math.max(now, end + END_TOLERANCE_MS)) alerts.peers.moveEnd(fingerprint, latest - now);
      else if (isCertain && end <= askedAt && ends.every((each) => each === 0))
        alerts.timeouts.confirmEnd(stated);
    }
  }
}
