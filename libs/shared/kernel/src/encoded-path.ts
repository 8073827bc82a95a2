import type { HttpRequest } from './http.ts';

/** The route prefix and the name of the cluster have fewer segments than this. */
const PREFIX_SEGMENTS_MAX = 16;

/** Returns the path in the caller's encoding, because `%2F` in the name of a rule group must not become a slash. */
export function encodedPath({ path, rawUrl = '' }: HttpRequest): string {
  const segments = rawUrl.startsWith('/') ? rawUrl.replace(/\?.*/s, '').split('/') : [];
  for (let from = 1; from < Math.min(segments.length, PREFIX_SEGMENTS_MAX); from++) {
    const rest = `/${segments.slice(from).join('/')}`;
    if (decodeURIComponent(rest) === path) return rest;
  }
  return path.split('/').map(encodeURIComponent).join('/');
}
