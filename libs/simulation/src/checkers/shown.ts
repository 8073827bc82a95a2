/** C12: `GET problems` calls a receiver notified if, and only if, it has got the alert. */
import type { ProblemPage } from '@tocsin/api';
import type { Universe } from '../world/universe.ts';
import { faultyMs, hasFiredAgainUnseen, type Checker, type Evidence, type Violation } from './checker.ts';

const SAMPLE_EVERY_MS = 47_000;
/** A replica learns of a delivery within this time. */
const IN_TRANSIT_MS = 10_000;
/** After a fault, replicas need this long to agree again. */
const RECOVERY_MS = 90_000;

interface Sample {
  readonly at: number;
  readonly replica: string;
  readonly page: ProblemPage;
}

/** Asks the replicas in turn while the simulation runs, and returns the checker of their answers. */
export function watchProblems({ alertmanagers, world }: Universe, lengthMs: number): Checker {
  const samples: Sample[] = [];
  const replicas = alertmanagers.filter(({ isForeign }) => !isForeign);
  const ask = async (turn: number): Promise<void> => {
    const replica = replicas[turn % replicas.length];
    if (replica?.isReady !== true) return;
    const answer = await replica.get('/api/v2/tocsin/problems');
    if (answer?.status === 200 && typeof answer.body === 'string')
      samples.push({ at: world.now, replica: replica.name, page: JSON.parse(answer.body) as ProblemPage });
  };
  for (let turn = 1; turn * SAMPLE_EVERY_MS < lengthMs; turn++)
    world.at(turn * SAMPLE_EVERY_MS, () => void ask(turn));
  return (evidence) => samples.flatMap((sample) => errorsIn(sample, evidence));
}

/** During faults a replica may lack the latest message, but it must never claim a delivery that did not happen. */
function errorsIn({ at, page, replica }: Sample, evidence: Evidence): readonly Violation[] {
  const { arrivals } = evidence.universe.sink;
  const isCalm = faultyMs(evidence.faults, at - RECOVERY_MS, at) === 0;
  return page.problems.flatMap(({ example, receivers }) =>
    receivers.flatMap(({ alerts = 1, receiver, unnotified = 1, verdict }): readonly Violation[] => {
      const got = arrivals.filter((each) => each.at <= at && each.receiver === receiver);
      const withAlert = got.findLast(({ firing }) => firing.includes(example));
      const last = got.findLast(({ groupKey }) => groupKey === withAlert?.groupKey);
      const isCertain =
        last === undefined || (isCalm && last.isAnswered && last.answeredAt < at - IN_TRANSIT_MS);
      const hasAlert = last?.firing.includes(example) === true;
      if (!isCertain || hasAlert === (verdict === 'notified')) return [];
      // The verdict is about all alerts of the problem, so it may lack others than the example.
      if (hasAlert && unnotified < alerts) return [];
      if (hasAlert && hasFiredAgainUnseen(evidence, example, last.at, at)) return [];
      const what = `${replica} shows ${receiver} as ${verdict} for ${example}, which its last message ${hasAlert ? 'contains' : 'lacks'}`;
      return [{ claim: 'C12', at, what }];
    }),
  );
}
