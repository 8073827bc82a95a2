/** Alertmanager's own page keeps its addresses behind the hash. Messages and bookmarks contain such links. */
import { matchersOf } from '../shared/view.ts';

/** Returns an address relative to the first page, or undefined if the hash is not such a link. */
export function newAddress(hash: string): string | undefined {
  const [, path = '', query = ''] = /^#\/([^?]*)(\?.*)?$/.exec(hash) ?? [];
  if (!hash.startsWith('#/')) return undefined;
  const place = path.replace(/\/+$/, '');
  if (/^silences(?:\/|$)/.test(place)) return silenceAddress(place, query);
  if (place === 'status') return 'plain/status';
  return place === 'alerts' ? query : '';
}

/** Also understands the paths below `/silences/` that the plain pages had, and to which Grafana's links lead. */
export function silenceAddress(path: string, query: string): string {
  const given = new URLSearchParams(query);
  const [id] = /[0-9a-f-]{36}/i.exec(given.get('from') ?? path) ?? [];
  if (id !== undefined) return `silences?edit-silence=${id}`;
  const matchers = given.getAll('filter').flatMap(matchersOf);
  const comment = given.get('comment');
  const parameters = path.endsWith('/new')
    ? { silence: matchers.join(','), ...(comment !== null && { 'silence-comment': comment }) }
    : { ...(matchers.length > 0 && { find: matchers.join(' ') }) };
  return `silences?${new URLSearchParams(parameters).toString()}`.replace(/\?$/, '');
}
