/**
 * @module alertmanager/page/alert-query
 *
 * Reads and writes the address of the list of alerts. The parameters are the same as behind `#/alerts?` on
 * Alertmanager's own page, so that bookmarks and links in messages keep working. `filter` is a list of matchers and
 * may be repeated. Suppressed alerts are hidden by default.
 */
import { AppError, messageOf, type HttpRequest, type LabelScope } from '@tocsin/kernel';
import { compileAnchored, parseMatchers, type Matcher, type MatcherMode } from '@tocsin/model';
import { all, flag, last, withinWork } from '../http/query.ts';
import { queryOf, type Pair } from './links.ts';

export const STATES = ['active', 'silenced', 'inhibited', 'muted'] as const;
export type AlertState = (typeof STATES)[number];

export interface AlertQuery {
  readonly matchers: readonly Matcher[];
  /** This comes from the caller's grants, and is not part of the address. */
  readonly scope?: LabelScope;
  /** The name of a receiver, or a regular expression for several. '' selects all. */
  readonly receiver: string;
  readonly states: Readonly<Record<AlertState, boolean>>;
  /** Undefined groups alerts by route, like notifications. An empty list means a single group. */
  readonly groupBy: readonly string[] | undefined;
  /** Counted from 1. */
  readonly page: number;
}

/** A query, with the error in the address, if any, and the text of its filter. */
export interface ReadQuery {
  readonly query: AlertQuery;
  readonly error: string | undefined;
  readonly typed: string;
}

/** Maximum number of matchers in a filter, and of labels to group by. */
export const MATCHERS_MAX = 50;
export const GROUP_LABELS_MAX = 20;

export function readAlertQuery(request: HttpRequest, mode: MatcherMode): ReadQuery {
  const matchers = new Map<string, Matcher>();
  const errors: string[] = [];
  const typed: string[] = [];
  for (const text of all(request, 'filter')) {
    try {
      for (const matcher of parseMatchers(text, mode).matchers) matchers.set(matcher.toString(), matcher);
      if (matchers.size > MATCHERS_MAX) throw AppError.invalid(`more than ${MATCHERS_MAX} matchers`);
    } catch (error) {
      errors.push(messageOf(error));
      typed.push(text);
    }
  }
  const receiver = last(request, 'receiver') ?? '';
  const receiverError = errorIn(receiver);
  if (receiverError !== undefined) errors.push(receiverError);
  const groupBy = readGrouping(request);
  return {
    query: {
      matchers: withinWork([...matchers.values()].slice(0, MATCHERS_MAX)),
      scope: request.scope,
      receiver,
      states: {
        active: flag(request, 'active', true),
        silenced: flag(request, 'silenced', false),
        inhibited: flag(request, 'inhibited', false),
        muted: flag(request, 'muted', false),
      },
      groupBy,
      page: pageOf(request),
    },
    error: errors.length === 0 ? undefined : errors.join('; '),
    typed: typed.join(', '),
  };
}

/** Reads `page=`, counted from 1. Anything invalid means the first page. */
export function pageOf(request: HttpRequest): number {
  const page = Number(last(request, 'page') ?? '1');
  return Number.isSafeInteger(page) && page >= 1 ? page : 1;
}

function readGrouping(request: HttpRequest): readonly string[] | undefined {
  const given = all(request, 'group').flatMap((text) => text.split(','));
  const names = [...new Set(given.map((name) => name.trim()).filter((name) => name !== ''))];
  const isCustom = flag(request, 'customGrouping', names.length > 0);
  return isCustom ? names.slice(0, GROUP_LABELS_MAX) : undefined;
}

function errorIn(receiver: string): string | undefined {
  if (receiver === '') return undefined;
  try {
    compileAnchored(receiver);
    return undefined;
  } catch (error) {
    return `receiver: ${messageOf(error)}`;
  }
}

/** Selects receivers by name, or by the regular expression that links in messages contain. */
export function receiverPasses(wanted: string): (name: string) => boolean {
  if (wanted === '') return () => true;
  if (errorIn(wanted) !== undefined) return (name) => name === wanted;
  const regex = compileAnchored(wanted);
  return (name) => name === wanted || regex.matches(name);
}

/** The address of a query without default values. It has no page number, because a changed filter starts at the first page. */
export function pairsOf(query: Omit<AlertQuery, 'page'>): readonly Pair[] {
  const { matchers, receiver, states, groupBy } = query;
  const pairs: Pair[] = matchers.map((matcher) => ['filter', matcher.toString()]);
  if (receiver !== '') pairs.push(['receiver', receiver]);
  for (const state of STATES) {
    if (states[state] !== (state === 'active')) pairs.push([state, String(states[state])]);
  }
  if (groupBy !== undefined) pairs.push(['customGrouping', 'true']);
  if (groupBy !== undefined && groupBy.length > 0) pairs.push(['group', groupBy.join(',')]);
  return pairs;
}

/** `alerts?…` for a changed query. */
export const alertsLink = (query: AlertQuery, change: Partial<AlertQuery> = {}): string =>
  `alerts${queryOf([...pairsOf({ ...query, ...change }), ...(change.page === undefined ? [] : [['page', String(change.page)] as const])])}`;
