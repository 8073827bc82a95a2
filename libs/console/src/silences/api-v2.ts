/**
 * Behind the console service there may be a Prometheus Alertmanager, or a Tocsin of an older release. They have only
 * API v2, which is enough for silences with a fixed end.
 */
import type { ShownMatcher } from '@tocsin/api';
import { RequestError, write } from '../shared/server.ts';
import { HOUR_MS } from '../shared/words.ts';
import { type Draft } from './draft.ts';

/** An unknown silence also gives 404, but its answer begins with that word. */
export const isUnknownRoute = (error: unknown): boolean =>
  error instanceof RequestError &&
  [404, 405, 501].includes(error.status) &&
  !/^(?:recurring )?silence /.test(error.message);

export async function sendWithV2({
  lists,
  period,
  startsAt,
  endAfterQuiet,
  ...rest
}: Draft): Promise<readonly string[]> {
  if (period.kind === 'resolved' || period.kind === 'recurring' || endAfterQuiet !== '')
    throw new RequestError(400, 'this alertmanager supports only silences with a fixed end');
  const start = new Date(startsAt || Date.now());
  const endsAt = period.kind === 'hours' ? new Date(start.getTime() + period.hours * HOUR_MS) : period.endsAt;
  const bodies = lists.map((list) => ({ matchers: list.map(matcherOf), startsAt: start, endsAt, ...rest }));
  const answers = await Promise.all(
    bodies.map((body) => write<{ silenceID: string }>('POST', '/api/v2/silences', body)),
  );
  return answers.map(({ silenceID }) => silenceID);
}

function matcherOf(text: string): ShownMatcher {
  const [, name, type = '', value = ''] =
    /^("(?:[^"\\]|\\.)*"|[^\s"=!~]+)\s*(=~|!~|!=|=)\s*(.*)$/s.exec(text) ?? [];
  if (name === undefined) throw new RequestError(400, `expected a matcher such as team="db", found ${text}`);
  return {
    name: unquoted(name),
    value: unquoted(value),
    isEqual: type.startsWith('='),
    isRegex: type.endsWith('~'),
  };
}

const unquoted = (text: string): string =>
  text
    .replace(/^"(.*)"$/s, '$1')
    .replace(/\\([\\"n])/g, (_, character: string) => (character === 'n' ? '\n' : character));
