/** Helpers for maps. A Map keeps the order of insertion, so its first entry is the oldest. */

/** Adds an item to the list of a key. */
export function append<K, T>(lists: Map<K, T[]>, key: K, item: T): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [item]);
  else list.push(item);
}

/** Sets an entry and makes it the newest. Returns what `dropOldest` returns. */
export function setNewest<K, V>(map: Map<K, V>, key: K, value: V, sizeMax: number): V | undefined {
  map.delete(key);
  map.set(key, value);
  return dropOldest(map, sizeMax);
}

/** Deletes the oldest entry if the map has more than `sizeMax`, and returns its value. */
export function dropOldest<K, V>(map: Map<K, V>, sizeMax: number): V | undefined {
  if (map.size <= sizeMax) return undefined;
  const [oldest] = map;
  if (oldest !== undefined) map.delete(oldest[0]);
  return oldest?.[1];
}
