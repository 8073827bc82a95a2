/**
 * Removes empty, `.` and `..` segments and a slash at the end. Upstream redirects to the clean path, but most
 * clients follow a redirect with GET and so lose the alerts that they posted. Tocsin answers directly.
 */
export function cleanPath(path: string): string {
  if (!/\/(?:\/|\.|$)/.test(path)) return path;
  const segments: string[] = [];
  for (const segment of path.split('/')) {
    if (segment === '..') segments.pop();
    else if (segment !== '' && segment !== '.') segments.push(segment);
  }
  return `/${segments.join('/')}`;
}
