/** `GET problems` calls a receiver notified if, and only if, it has got all alerts of the problem. */
import type { ProblemPage, ShownAlert } from '@tocsin/api';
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
  readonly firing: readonly ShownAlert[];
}

/** Asks the replicas in turn while the simulation runs, and returns the checker of their answers. */
export function watchProblems({ alertmanagers, world }: Universe, lengthMs: number): Checker {
  const samples: Sample[] = [];
  const replicas = alertmanagers.filter(({ isForeign }) => !isForeign);
  const ask = async (turn: number): Promise<void> => {
    const replica = replicas[turn % replicas.length];
    if (replica?.isReady !== true) return;
    const [page, firing] = (
      await Promise.all([
        replica.get('/api/v2/tocsin/problems'),
        replica.get('/api/v2/tocsin/alerts', [
          ['silenced', 'false'],
          ['inhibited', 'false'],
          ['limit', '1000'],
        ]),
      ])
    ).map((answer) =>
      answer?.status === 200 && typeof answer.body === 'string'
        ? (JSON.parse(answer.body) as unknown)
        : undefined,
    );
    if (page === undefined || firing === undefined) return;
    const { alerts } = firing as { readonly alerts: readonly ShownAlert[] };
    samples.push({ at: world.now, replica: replica.name, page: page as ProblemPage, firing: alerts });
  };
  for (let turn = 1; turn * SAMPLE_EVERY_MS < lengthMs; turn++)
    world.at(turn * SAMPLE_EVERY_MS, () => void ask(turn));
  return (evidence) => samples.flatMap((sample) => errorsIn(sample, evidence));
}

/** During faults a replica may lack the latest message, but it must never claim a delivery that did not happen. */
function errorsIn({ at, firing, page, replica }: Sample, evidence: Evidence): readonly Violation[] {
  const isCalm = faultyMs(evidence.faults, at - RECOVERY_MS, at) === 0;
  /** Returns undefined if the replica cannot know. */
  const hasGot = (receiver: string, fingerprint: string): boolean | undefined => {
    const got = evidence.universe.sink.arrivals.filter((each) => each.at <= at && each.receiver === receiver);
    const withAlert = got.findLast((each) => each.firing.includes(fingerprint));
    const last = got.findLast(({ groupKey }) => groupKey === withAlert?.groupKey);
    if (last === undefined) return false;
    if (!isCalm || !last.isAnswered || last.answeredAt >= at - IN_TRANSIT_MS) return undefined;
    if (!last.firing.includes(fingerprint)) return false;
    return hasFiredAgainUnseen(evidence, fingerprint, last.at, at) ? undefined : true;
  };
  return page.problems.flatMap(({ key, labels, receivers }) =>
    receivers.flatMap(({ alerts, receiver, verdict }): readonly Violation[] => {
      const got = firing
        .filter((alert) => Object.entries(labels).every(([name, value]) => alert.labels[name] === value))
        .filter((alert) => alert.receivers.some(({ name }) => name === receiver))
        .map(({ fingerprint }) => hasGot(receiver, fingerprint));
      // An alert may have begun or ended between the two answers.
      if (got.length !== alerts) return [];
      if (verdict === 'notified' ? !got.includes(false) : !got.every(Boolean)) return [];
      const what = `${replica} shows ${receiver} as ${verdict} for ${key}, although it ${verdict === 'notified' ? 'lacks one of its' : 'has all its'} alerts`;
      return [{ claim: 'problems show the truth', at, what }];
    }),
  );
}
