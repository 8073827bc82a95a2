/** Turns the report about the cluster into sentences and rows of bars. */
import type { ReplicaDetails, ShownCluster } from '@tocsin/api';
import { counted, formatTime, HOUR_MS, iso, listed, MINUTE_MS } from '../shared/words.ts';

/** `isInDoubt` says that a service around the alertmanagers fails, or that its state is unknown. */
export function summaryOf(
  { cell, findings, members, missingMembers = [], missingReplicas = [], status }: ShownCluster,
  isInDoubt = false,
): string {
  if (status === 'settling') return 'This replica waits for its peers, and sends nothing yet';
  const isFine = !isInDoubt && findings.every(({ severity }) => severity === 'notice');
  if (status === 'disabled')
    return `${isFine ? 'One' : 'Needs attention: one'} alertmanager without a cluster`;
  const present = members.filter(({ isAbsent }) => !isAbsent);
  const expected = members.length + missingMembers.length;
  const isSilent = members.some(({ isTocsin, name }) => isTocsin && missingReplicas.includes(name));
  const isHealthy = isFine && !isSilent && present.length === expected;
  return `${isHealthy ? 'Healthy' : 'Needs attention'}: ${present.length} of ${counted(expected, 'replica')}${cell ? ` in ${cell.name}` : ''}, ${present[0]?.name} sends first`;
}

interface Notice {
  readonly text: string;
  readonly fix: string;
}

/** Every replica reports the closed port of a missing member. These lines become one sentence about that member. */
export function noticesOf(
  { findings, members, missingMembers = [], missingReplicas = [] }: ShownCluster,
  now: number,
): readonly Notice[] {
  const ports = findings
    .flatMap((finding) => finding.ports ?? [])
    .filter((port) => missingMembers.some(({ address }) => address === port.address));
  const explained = new Set(ports.map(({ line }) => line));
  const missing = missingMembers.map(({ address, name, since }) => ({
    text: [
      `${name} has been missing since ${formatTime(iso(since), iso(now))}`,
      ports.find((port) => port.address === address)?.outcome,
    ]
      .filter(Boolean)
      .join(': '),
    fix: 'Start it, or check the network. If it was removed on purpose, dismiss it.',
  }));
  const found = findings.map(({ fix, seen }) => ({
    text: seen.filter((line) => !explained.has(line)).join('; '),
    fix,
  }));
  const silent = members
    .filter(({ isTocsin, name }) => isTocsin && missingReplicas.includes(name))
    .map(({ name }) => name);
  const unanswered = { text: `${listed(silent)} did not answer`, fix: 'Some details are therefore unknown.' };
  return [...missing, ...found.filter(({ text }) => text !== ''), ...(silent.length > 0 ? [unanswered] : [])];
}

export interface Series {
  readonly name: string;
  /** Oldest first. The value is undefined where it is unknown. */
  readonly bars: readonly { readonly at: number; readonly value: number | undefined }[];
}

const steps = (count: number, stepMs: number, now: number): readonly number[] =>
  Array.from({ length: count }, (_, index) => (Math.floor(now / stepMs) - count + 1 + index) * stepMs);

/** Replicas with a shared database report the same messages, so the counts are not added. */
export function messageSeries(
  replicas: readonly Pick<ReplicaDetails, 'messages' | 'name'>[],
  now: number,
): readonly Series[] {
  const hours = replicas.flatMap(({ messages }) => messages?.hours ?? []);
  const names = new Set([...replicas.map(({ name }) => name), ...hours.map(({ replica }) => replica)]);
  return [...names].sort().map((name) => {
    const since = replicas.find((each) => each.name === name)?.messages?.since ?? Infinity;
    const bars = steps(24, HOUR_MS, now).map((at) => {
      const counts = hours
        .filter((hour) => hour.replica === name && hour.at === at)
        .map(({ count }) => count);
      return { at, value: counts.length === 0 && at < since ? undefined : Math.max(0, ...counts) };
    });
    return { name, bars };
  });
}

export const delaySeries = (replicas: readonly ReplicaDetails[], now: number): readonly Series[] =>
  replicas
    .toSorted((left, right) => (left.name < right.name ? -1 : 1))
    .map(({ name, propagation }) => ({
      name,
      bars: steps(60, MINUTE_MS, now).map((at) => ({
        at,
        value: propagation.find((each) => each.at === at)?.delayMs,
      })),
    }));
