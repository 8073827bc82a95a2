/**
 * Words and phrases that readers stumbled over, each with what to write instead. Add a row when a review
 * replaces a word everywhere.
 *
 * All pages are checked, and code in the folders and files of `plainCode`, from names to test titles. Add
 * yours there when its English is done.
 */
import { withoutCode } from './documents.ts';
import type { Finding, House } from './house.ts';

const plainCode: readonly string[] = [
  'apps/alertmanager/',
  'apps/cli/',
  'apps/console/',
  'apps/receivers/',
  'apps/scheduler/',
  'e2e/',
  'libs/alerting/',
  'libs/alertmanager/',
  'libs/api/',
  'libs/evaluation/',
  'libs/http-client/',
  'libs/model/',
  'libs/templating/',
  'libs/storage/',
  'libs/transport/',
  'libs/runtime/',
  'libs/contracts/',
  'libs/kernel/',
  'libs/wire/',
  'libs/settings/',
  'libs/alertmanager-core/',
  'libs/cluster/',
  'libs/console/',
  'libs/console-service/',
  'libs/receivers-service/',
  'libs/scheduler-service/',
  'libs/simulation/',
];

interface Replacement {
  readonly words: RegExp;
  readonly instead: string;
}

const replacements: readonly Replacement[] = [
  { words: /\bcan not\b/i, instead: 'cannot' },
  // `told` is also a field of `GET /api/v2/tocsin/cluster`.
  { words: /(?<!\.|\[')\btold\b(?! apart|\??:)/i, instead: 'notified, informed or said' },
  { words: /\bhears? of\b/i, instead: 'is notified of, or learns about' },
  { words: /\b(?:is|are|was|were|be|been) away\b/i, instead: 'is unreachable' },
  { words: /\b(?:is|are|be) at it\b/i, instead: 'is sending, or is working on it' },
  { words: /\bmend(?:s|ed|ing)?\b/i, instead: 'fix' },
  { words: /\bcontent again\b/i, instead: 'passes again' },
  { words: /\b(?:none|one) of ours\b/i, instead: 'what it is, or whose it is' },
  { words: /\b(?:of the|this) house\b/i, instead: 'the project' },
  { words: /\bthe gate\b/i, instead: 'the readiness gate, circuit breaker or semaphore' },
  { words: /\bways? out\b/i, instead: 'outbound connections' },
  { words: /\bas ever\b/i, instead: 'as usual' },
  { words: /\bwhoever\b/i, instead: 'anyone who' },
  { words: /(?<!by |classic )mistake(?!n)/i, instead: 'error' },
];

/** In code only. Questions may begin with "Who". */
const inCode: readonly Replacement[] = [
  { words: /(?:\/\*\*|\/\/) (?:Of|Who)\b(?!.*\?)/, instead: 'a full sentence with a subject' },
  { words: /toldAsOf/i, instead: 'coveredUntil' },
  { words: /hearNotified/, instead: 'onPeerNotified' },
  { words: /\b(?:Sending|Reading)Means\b/, instead: 'SendContext or ReadDeps' },
  { words: /openWaysOut|httpWayOut/, instead: 'openOutbound or outboundHttp' },
  { words: /\bLAIN_MS\b|\bLEFT_KNOWN_MS\b/, instead: 'STALE_AFTER_MS or DISCONNECT_GRACE_MS' },
  { words: /\bComplaints\b/, instead: 'ThrottledWarnings' },
  { words: /\bColleagues\b/, instead: 'PeerSchedulers' },
];

export function wordFindings(house: House, code: readonly string[] = plainCode): readonly Finding[] {
  const pages = house.files.filter(({ path }) => path.endsWith('.md'));
  const sources = house.files.filter(
    ({ path }) => !path.endsWith('.md') && code.some((start) => path.startsWith(start)),
  );
  return [
    ...pages.flatMap(({ path, text }) => findingsOf(path, withoutCode(text), replacements)),
    ...sources.flatMap(({ path, text }) => findingsOf(path, text, [...replacements, ...inCode])),
  ];
}

const findingsOf = (path: string, text: string, banned: readonly Replacement[]): readonly Finding[] =>
  text.split('\n').flatMap((line, index) =>
    banned.flatMap(({ words, instead }): Finding[] => {
      const [found] = words.exec(line) ?? [];
      return found === undefined
        ? []
        : [{ where: `${path}:${index + 1}`, what: `instead of "${found.trim()}", write: ${instead}` }];
    }),
  );
