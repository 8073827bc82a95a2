/** Requests to the alertmanager that served this page. */
import type { Explanation, NotificationPage, ProblemPage, ReceiversHealth } from '@tocsin/alertmanager-http';
import type { ClusterReport } from '@tocsin/cluster';

/** Address of the first page, relative to the current one. Proxies may add a prefix that the server does not know. */
const relativeRoot = document.documentElement.dataset['root'] ?? './';
export const root: string = new URL(relativeRoot, location.href).pathname;

interface FirstData {
  readonly problems?: ProblemPage | null;
  readonly receivers?: ReceiversHealth | null;
  readonly cluster?: ClusterReport | null;
  /** Only in the story of an alert or a problem. */
  readonly explanation?: Explanation | null;
  readonly notifications?: NotificationPage | null;
}

function readFirstData(): FirstData {
  const text = document.getElementById('data')?.textContent ?? '';
  return text === '' ? {} : (JSON.parse(text) as FirstData);
}

/** What the document already contains. It is only valid for the view that was opened, and soon out of date. */
export let firstData: FirstData = readFirstData();
/** Call this after the first view was rendered. */
export function forgetFirstData(): void {
  firstData = {};
}

/** After this time an answer counts as lost. */
const TIMEOUT_MS = 8_000;

/** `path` is below `/api/v2/tocsin/`. */
export async function read<T>(path: string): Promise<T> {
  const response = await fetch(`${root}api/v2/tocsin/${path}`, { signal: AbortSignal.timeout(TIMEOUT_MS) });
  if (!response.ok) throw new Error(messageOf(await response.text()));
  return (await response.json()) as T;
}

/** Errors are JSON: a text, or an object with a `message`. */
function messageOf(body: string): string {
  try {
    const error: unknown = JSON.parse(body);
    if (typeof error === 'string') return error;
    if (typeof error === 'object' && error !== null && 'message' in error) return String(error.message);
  } catch {
    // A proxy may answer with a page.
  }
  return body.slice(0, 300);
}
