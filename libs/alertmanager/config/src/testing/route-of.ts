/** Makes routes for tests. */
import { SECOND, MINUTE, HOUR } from '@tocsin/contracts/testing';
import type { RouteNode } from '../configuration.ts';

export function routeOf(id: string, over: Partial<RouteNode> = {}): RouteNode {
  return {
    id,
    key: id,
    receiver: 'team',
    matchers: [],
    continue: false,
    groupBy: new Set(['alertname']),
    groupWaitMs: 30 * SECOND,
    groupIntervalMs: 5 * MINUTE,
    repeatIntervalMs: 4 * HOUR,
    muteTimeIntervals: [],
    activeTimeIntervals: [],
    routes: [],
    ...over,
  };
}
