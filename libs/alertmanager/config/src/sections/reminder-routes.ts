/** The routes of the alerts that remind a receiver of a silence that ends soon. */
import { createMatcher, formatMatchers } from '@tocsin/model';
import type { ReceiverConfig, RouteNode } from '../configuration.ts';

export const REMINDER_ALERTNAME = 'SilenceEndsSoon';

/**
 * These routes come before all others, so that no route of the user takes the reminders. Each receiver has one
 * group and is notified once.
 */
export const reminderRoutes = (root: RouteNode, receivers: readonly ReceiverConfig[]): readonly RouteNode[] =>
  receivers.flatMap(({ name, silenceReminderMs }) => {
    if (silenceReminderMs === undefined) return [];
    const matchers = [
      createMatcher('alertname', '=', REMINDER_ALERTNAME),
      createMatcher('receiver', '=', name),
    ];
    const key = `${root.key}/${formatMatchers(matchers)}`;
    return [
      {
        ...root,
        id: key,
        key,
        receiver: name,
        matchers,
        groupBy: new Set(['alertname', 'receiver']),
        repeatIntervalMs: Math.max(root.repeatIntervalMs, silenceReminderMs),
        routes: [],
      },
    ];
  });
