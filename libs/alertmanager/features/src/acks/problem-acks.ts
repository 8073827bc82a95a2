/** Finds out who has taken a problem. */
import type { ProblemAck } from '@tocsin/api';
import type { WallMs } from '@tocsin/kernel';
import { isUnsuppressed, type Problem } from '../common/problems.ts';
import type { Ack } from './ack.ts';
import { summaryOfAck } from './acks-api.ts';
import { perProblem, type AckSource } from './per-problem.ts';

const newestOf = perProblem(({ members }, ackOf): ProblemAck | null => {
  let newest: Ack | undefined;
  let uncovered = 0;
  for (const member of members) {
    const ack = ackOf(member.alert);
    if (ack === undefined) uncovered += isUnsuppressed(member) ? 1 : 0;
    else if (newest === undefined || ack.createdAt > newest.createdAt) newest = ack;
  }
  return newest === undefined ? null : { uncovered, ...summaryOfAck(newest) };
});

export const ackOfProblem = (tenant: AckSource, problem: Problem, now: WallMs): ProblemAck | null =>
  tenant.acks.isEmpty ? null : newestOf(tenant, problem, now);

export const isUnacknowledged = (tenant: AckSource, problem: Problem, now: WallMs): boolean =>
  problem.firing > 0 && ackOfProblem(tenant, problem, now)?.uncovered !== 0;
