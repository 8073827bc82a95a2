/**
 * Links between pages. All are relative, so that they work behind any route prefix and proxy. `root` is the address of
 * the first page, seen from the current one: `./`, `../` or `../../`.
 */

/** A lone surrogate has no UTF-8, and `encodeURIComponent` would throw. */
export const encode = (text: string): string => encodeURIComponent(text.replace(/\p{Surrogate}/gu, '\ufffd'));

export type Pair = readonly [name: string, value: string];

/** `?a=b&c=d`; '' without pairs. */
export function queryOf(pairs: readonly Pair[]): string {
  if (pairs.length === 0) return '';
  return `?${pairs.map(([name, value]) => `${encode(name)}=${encode(value)}`).join('&')}`;
}

/** From `/silences/x` to `/`: `../`. */
export function rootFrom(path: string): string {
  const depth = path.split('/').length - 2;
  return depth <= 0 ? './' : '../'.repeat(depth);
}
