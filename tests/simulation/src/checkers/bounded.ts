/** With a normal workload, no limit is reached and no queue grows. */
import { alertmanagerMetrics } from '@tocsin/alertmanager-core';
import { clusterMetrics } from '@tocsin/cluster-core';
import { groupCommitMetrics, type MetricSpec } from '@tocsin/kernel';
import type { CaptureMeter } from '@tocsin/kernel/testing';
import type { Checker, Violation } from './checker.ts';

const KINDS = ['nflog', 'silence', 'alert', 'group'] as const;
/** At the end of a run, everything that was queued must have been written. */
const QUEUED_ROWS_MAX = 50;

export const bounded: Checker = ({ universe, lengthMs }) =>
  universe.alertmanagers.flatMap(({ name, meter, state }) => {
    if (state === 'down') return [];
    meter.collect();
    return [...measured(meter)]
      .filter(({ value, max }) => value > max)
      .map(({ what, value, max }): Violation => ({
        claim: 'queues stay short',
        at: lengthMs,
        what: `${name}: ${what} is ${value}, expected at most ${max}`,
      }));
  });

interface Measured {
  readonly what: string;
  readonly value: number;
  readonly max: number;
}

function* measured(meter: CaptureMeter): Iterable<Measured> {
  const read = (spec: Pick<MetricSpec, 'name'>, max: number, labels?: Record<string, string>): Measured => ({
    what: spec.name,
    value: meter.value(spec, labels),
    max,
  });
  yield read(alertmanagerMetrics.groupLimit, 0);
  yield read(clusterMetrics.droppedEntries, 0, { reason: 'unacknowledged' });
  for (const kind of KINDS) {
    yield read(groupCommitMetrics.limitReached, 0, { kind });
    yield read(groupCommitMetrics.queueLength, QUEUED_ROWS_MAX, { kind });
  }
}
