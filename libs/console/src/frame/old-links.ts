/** Alertmanager's own page keeps its addresses behind the hash. Messages and bookmarks contain such links. */

/** Returns an address relative to the first page, or undefined if the hash is not such a link. */
export function newAddress(hash: string): string | undefined {
  const [, path = '', query = ''] = /^#\/([^?]*)(\?.*)?$/.exec(hash) ?? [];
  if (!hash.startsWith('#/')) return undefined;
  const place = path.replace(/\/+$/, '');
  if (place === 'silences' || place === 'silences/new') return `plain/${place}${query}`;
  const [, edited] = /^silences\/edit\/([0-9a-f-]+)$/i.exec(place) ?? [];
  if (edited !== undefined) return `plain/silences/${edited}/edit`;
  if (/^silences\/[0-9a-f-]+$/i.test(place) || place === 'status') return `plain/${place}`;
  return place === 'alerts' ? query : '';
}
