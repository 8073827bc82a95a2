/** Counts the messages of the last 7 days by the name of their alerts, to show which rules are noisy. */
import { checkedAnswer, getNotifications, queryOf, type RuleMessages } from '@tocsin/api';
import { OWN_API_ROOT, type HttpResponse } from '@tocsin/kernel';
import { formatMillis, instantOf } from '@tocsin/model';
import { json, textOf } from '../answers.ts';
import { readOf } from '../backends/forwarded-request.ts';
import type { Call } from '../own-routes.ts';

const WEEK_MS = 7 * 24 * 3_600_000;
const PAGES_MAX = 5;

export async function ruleMessages({ parts, proxy, request }: Call): Promise<HttpResponse> {
  const counts = new Map<string, number>();
  const wanted = {
    from: formatMillis(instantOf(parts.clock.wall() - WEEK_MS)),
    outcome: 'delivered',
    limit: 1_000,
  } as const;
  let isMinimum = false;
  let to: string | null = '';
  for (let pages = 0; to !== null && pages < PAGES_MAX; pages++) {
    const query = [...request.query, ...queryOf(getNotifications, { to, ...wanted })];
    const response: HttpResponse = await proxy.forward(
      readOf(request, OWN_API_ROOT + getNotifications.path, query),
    );
    if (response.status !== 200) return response;
    const page = checkedAnswer(getNotifications, JSON.parse(textOf(response)));
    for (const name of page.notifications.map(({ groupLabels }) => groupLabels['alertname'])) {
      if (name === undefined) isMinimum = true;
      else counts.set(name, (counts.get(name) ?? 0) + 1);
    }
    isMinimum ||= page.missingReplicas.length > 0;
    to = page.next;
  }
  return json({ counts: [...counts], isMinimum: isMinimum || to !== null } satisfies RuleMessages);
}
