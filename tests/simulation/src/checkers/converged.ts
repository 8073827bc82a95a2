/** After all faults, all replicas have the same notification log and silences, byte for byte. */
import type { StateKind } from '@tocsin/kernel';
import type { Checker, Violation } from './checker.ts';

/** Changes just before the end may still be on their way to a distant replica. */
const IN_TRANSIT_MS = 5_000;

export const converged: Checker = async ({ universe, lengthMs }) => {
  const nowMs = universe.world.clock.wall();
  const violations: Violation[] = [];
  for (const kind of ['nflog', 'silence'] as const satisfies readonly StateKind[]) {
    const kept = await Promise.all(
      universe.alertmanagers.map(async ({ name, disk }) => ({
        name,
        rows: new Map(
          (await disk.rows.load(kind, nowMs)).map((row) => [
            row.key,
            `${row.seconds}.${row.nanos} ${row.bytes.join(' ')}`,
          ]),
        ),
      })),
    );
    const keys = new Set(kept.flatMap(({ rows }) => [...rows.keys()]));
    for (const key of keys) {
      const versions = new Map(kept.map(({ name, rows }) => [name, rows.get(key) ?? 'absent']));
      if (new Set(versions.values()).size === 1) continue;
      const newestMs = Math.max(
        ...[...versions.values()].map((version) => 1000 * (Number.parseFloat(version) || 0)),
      );
      if (newestMs > nowMs - IN_TRANSIT_MS) continue;
      const shown = [...versions].map(([name, version]) => `${name}: ${version.split(' ')[0] ?? ''}`);
      violations.push({
        claim: 'replicas converge',
        at: lengthMs,
        what: `${kind} ${key} differs (${shown.join(', ')})`,
      });
    }
  }
  return violations;
};
