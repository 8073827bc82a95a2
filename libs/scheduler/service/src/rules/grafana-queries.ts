/**
 * Runs the queries of a Grafana rule, with retries (tests/conformance/spec/rules.md 2.5). Only the last result of each
 * query counts. Failures that a retry cannot fix are not retried.
 */
import { AppError, backOffMs, delay, messageOf } from '@tocsin/kernel';
import type { Random, Timers, WallMs } from '@tocsin/kernel';
import { failureOf } from '@tocsin/scheduler-evaluation';
import type { Answer, GrafanaQuery } from '@tocsin/scheduler-evaluation';
import type { QueryTurn } from '../sources/data-source.ts';
import type { LoadedSource } from './rule-set.ts';

export interface Attempts {
  readonly max: number;
  /** The delay doubles with each attempt. */
  readonly firstRetryMs: number;
  readonly longestRetryMs: number;
  /** Random fraction by which the delay varies, so that rules that failed together do not retry together. */
  readonly spread: number;
}

interface GrafanaQueriesDeps {
  readonly timers: Timers;
  readonly random: Random;
  readonly guard: { turnOf(source: LoadedSource, slot: WallMs): QueryTurn | undefined };
  /** By UID. */
  readonly sources: ReadonlyMap<string, LoadedSource>;
  readonly attempts: Attempts;
  /** Timeout of one attempt, for data sources without their own. */
  readonly timeoutMs: number;
}

/** Returns answers by refId. Never rejects. Once `isStopped` returns true, it returns what there is. */
export async function answerQueries(
  queries: readonly GrafanaQuery[],
  at: WallMs,
  traceparent: string,
  isStopped: () => boolean,
  deps: GrafanaQueriesDeps,
): Promise<ReadonlyMap<string, Answer>> {
  const { attempts, random, timers } = deps;
  const answers = new Map<string, Answer>();
  let open = queries;
  for (let attempt = 1; ; attempt++) {
    await Promise.all(
      open.map(async (query) => void answers.set(query.refId, await answer(query, at, traceparent, deps))),
    );
    open = open.filter(({ refId }) => isWorthRepeating(answers.get(refId)));
    if (open.length === 0 || attempt >= attempts.max || isStopped()) return answers;
    const waitMs = backOffMs(attempt - 1, attempts.firstRetryMs, attempts.longestRetryMs);
    const spread = 1 + attempts.spread * (2 * random.float() - 1);
    await delay(timers, waitMs * spread);
    if (isStopped()) return answers;
  }
}

async function answer(
  query: GrafanaQuery,
  at: WallMs,
  traceparent: string,
  { guard, sources, timeoutMs }: GrafanaQueriesDeps,
): Promise<Answer> {
  const { dataSourceUid, refId } = query;
  const source = sources.get(dataSourceUid);
  if (source === undefined) {
    const error = AppError.invalid(`no data source has the uid ${JSON.stringify(dataSourceUid)}`, {
      isSourceMissing: true,
    });
    return failureOf(refId, dataSourceUid, error);
  }
  try {
    const options = {
      timeoutMs: source.config.timeoutMs || timeoutMs,
      traceparent,
      turn: guard.turnOf(source, at),
    };
    return await source.query.query(query, at, options);
  } catch (cause) {
    const error = cause instanceof AppError ? cause : new AppError('internal', messageOf(cause));
    return failureOf(refId, dataSourceUid, error);
  }
}

// Retrying does not help if the query is invalid or its answer too large.
const isWorthRepeating = (found: Answer | undefined): boolean =>
  found !== undefined && 'error' in found && found.error.isRetryable;
