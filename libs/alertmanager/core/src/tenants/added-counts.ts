/** Adds up values of several tenants. */

/** Adds up records with the same keys. There must be at least one. */
export function added<C extends Readonly<Record<keyof C, number>>>(records: readonly C[]): C {
  const sum: Record<string, number> = {};
  for (const record of records)
    for (const [key, value] of Object.entries<number>(record)) sum[key] = (sum[key] ?? 0) + value;
  return sum as C;
}

/** Adds up the values with the same key in several maps. */
export function addedByKey<C extends Readonly<Record<keyof C, number>>>(
  maps: readonly ReadonlyMap<string, C>[],
): ReadonlyMap<string, C> {
  const [only, ...others] = maps;
  if (only !== undefined && others.length === 0) return only;
  const sum = new Map<string, C>();
  for (const map of maps)
    for (const [key, counts] of map) {
      const before = sum.get(key);
      sum.set(key, before === undefined ? counts : added([before, counts]));
    }
  return sum;
}
