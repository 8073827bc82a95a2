/** Compares settings, clocks and members that should agree between replicas. */
import { compareUtf8 } from '@tocsin/wire';
import type { ObservedReplica } from './report.ts';
import { counted, list, unique, type Scene } from './scene.ts';

/**
 * A larger difference can make replicas order log entries wrongly, so that one overwrites what another wrote.
 */
const SKEW_MAX_MS = 1000;

/** Returns one line for each different value; none if all replicas agree. */
export function differing<T>(
  valueOf: ReadonlyMap<string, T>,
  print: (value: T) => string,
  key: (value: T) => unknown = (value) => value,
): readonly string[] {
  const groups = new Map<unknown, { readonly value: T; readonly names: string[] }>();
  for (const [name, value] of valueOf) {
    const group = groups.get(key(value));
    if (group === undefined) groups.set(key(value), { value, names: [name] });
    else group.names.push(name);
  }
  if (groups.size < 2) return [];
  return [...groups.values()].map(({ value, names }) => `${list(names)}: ${print(value)}`);
}

/** Returns a hash of each replica. Its own report takes precedence over what others say about it. */
export function hashesOf(
  replicas: readonly ObservedReplica[],
  field: 'configurationHash' | 'tenantsHash' | 'peersHash',
): ReadonlyMap<string, string> {
  const hashes = new Map<string, string>();
  for (const { name, [field]: hash } of [...replicas, ...replicas.flatMap(({ members }) => members)])
    if (hash !== undefined && !hashes.has(name)) hashes.set(name, hash);
  return new Map([...hashes].filter(([, hash]) => hash !== ''));
}

/** Names the tenants that differ if all replicas list theirs, and otherwise the replicas. */
export function differingTenants(replicas: readonly ObservedReplica[]): readonly string[] {
  const all = differing(hashesOf(replicas, 'tenantsHash'), (hash) => `tenants with the hash ${hash}`);
  if (all.length === 0) return [];
  const listing = replicas.flatMap(({ name, health }) =>
    health === undefined || health.omitted !== undefined || health.tenants.length < health.tenantCount
      ? []
      : [{ name, hashes: new Map(health.tenants.map((each) => [each.name, each.configurationHash])) }],
  );
  const named = unique(listing.flatMap(({ hashes }) => [...hashes.keys()])).flatMap((tenant) => {
    const lines = differing(new Map(listing.map(({ name, hashes }) => [name, hashes.get(tenant)])), (hash) =>
      hash === undefined ? 'does not exist' : `configuration ${hash}`,
    );
    return tenant === '' ? [] : lines.map((line) => `tenant ${tenant} on ${line}`);
  });
  return named.length > 0 ? named : all;
}

/** Alerts that were counted just now are compared directly. For other members, the replicas have compared them. */
export function differingAlerts(replicas: readonly ObservedReplica[]): readonly string[] {
  const fresh = new Map(
    replicas
      .filter(
        ({ alerts, isFresh, status }) =>
          isFresh === true && status !== 'settling' && alerts.isProvisional !== true,
      )
      .map(({ name, alerts }) => [name, alerts]),
  );
  const pairs = replicas.flatMap(({ name, members }) =>
    members
      .filter((member) => member.hasOtherAlerts === true && !(fresh.has(name) && fresh.has(member.name)))
      .map((member) => `${[name, member.name].sort(compareUtf8).join(' and ')} have different alerts`),
  );
  return [
    ...differing(
      fresh,
      ({ count, hash }) => `${counted(count, 'alert')} (hash ${hash})`,
      ({ hash }) => hash,
    ),
    ...unique(pairs),
  ];
}

/**
 * Finds clusters that have merged by accident. Each of them has several replicas that list the same peers, which are
 * not all members, and a configuration that the others do not have.
 */
export function mergedClusters(replicas: readonly ObservedReplica[]): readonly string[] {
  const configurations = hashesOf(replicas, 'configurationHash');
  const peers = [...hashesOf(replicas, 'peersHash')];
  const groups = unique(peers.map(([, hash]) => hash))
    .map((hash) => peers.filter(([, each]) => each === hash).map(([name]) => name))
    .filter((names) => names.length > 1)
    .map((names) => ({ names, hashes: unique(names.map((name) => configurations.get(name) ?? '')) }));
  const hashes = groups.flatMap((group) => group.hashes);
  if (groups.length < 2 || unique(hashes).length < hashes.length) return [];
  return groups.map(
    (group) =>
      `${list(group.names.sort(compareUtf8))} list the same peers and have configuration ${list(group.hashes, ' or ')}`,
  );
}

/** Clocks that differ from those of the other replicas. */
export function skewsOf(
  replicas: readonly ObservedReplica[],
  shortOfCpu: Scene['shortOfCpu'],
): readonly string[] {
  const clocks = replicas
    .flatMap(({ name, clock }) => (clock === undefined ? [] : [{ name, ...clock }]))
    .sort((left, right) => left.offsetMs - right.offsetMs);
  const middle = clocks[Math.floor((clocks.length - 1) / 2)];
  const measured = clocks.flatMap((each) =>
    middle !== undefined &&
    isApart(each.offsetMs - middle.offsetMs, each.uncertaintyMs + middle.uncertaintyMs)
      ? [skewText(each.name, middle.name, each.offsetMs - middle.offsetMs)]
      : [],
  );
  if (measured.length > 0) return measured;
  // The replicas also know the clocks of members that were not asked, or that took long to answer.
  // A heartbeat that is delayed by a pause looks like a clock that is behind.
  const probes = replicas.flatMap(({ examination }) => examination?.probes ?? []);
  const hanging = new Set(probes.filter(({ tcp }) => tcp === 'unanswered').map(({ address }) => address));
  return replicas.flatMap(({ name, members }) =>
    members
      .filter((member) => !shortOfCpu.has(name) && !shortOfCpu.has(member.name))
      .filter(({ address }) => !hanging.has(address))
      .filter(({ clockSkewMs = 0, roundTripMs = 0 }) => isApart(clockSkewMs, roundTripMs / 2))
      .map((member) => skewText(member.name, name, member.clockSkewMs ?? 0)),
  );
}

const isApart = (differenceMs: number, uncertaintyMs: number): boolean =>
  Math.abs(differenceMs) - uncertaintyMs > SKEW_MAX_MS;

const skewText = (name: string, other: string, ms: number): string =>
  `the clock of ${name} is ${(Math.abs(ms) / 1000).toFixed(1)} s ${ms > 0 ? 'ahead of' : 'behind'} that of ${other}`;

/**
 * Groups replicas that see each other, directly or through others. There is one group in a healthy cluster.
 */
export function partsOf(replicas: readonly ObservedReplica[]): readonly (readonly string[])[] {
  const parts: { readonly names: string[]; readonly known: Set<string> }[] = [];
  for (const { name, members } of replicas) {
    const known = new Set([name, ...members.map((member) => member.name)]);
    const joined = parts.filter((part) => [...known].some((each) => part.known.has(each)));
    const names = [...joined.flatMap((part) => part.names), name];
    for (const part of joined) {
      parts.splice(parts.indexOf(part), 1);
      for (const each of part.known) known.add(each);
    }
    parts.push({ names, known });
  }
  return parts.map(({ names }) => names);
}
