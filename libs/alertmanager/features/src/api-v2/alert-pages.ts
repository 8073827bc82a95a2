/** `/api/v2/tocsin/alerts` returns the same alerts as `/api/v2/alerts`, sorted and in pages, with their total number. */
import { LABEL_NAME_LENGTH_MAX, type getAlertPage } from '@tocsin/api';
import type { HttpResponse } from '@tocsin/kernel';
import type { Alert } from '@tocsin/model';
import type { Call } from '../http/handle.ts';
import { queryAlerts } from '../common/alert-query.ts';
import { okJson } from '../http/answer.ts';
import { instantKey, PageCollector, readPageRequest } from '../http/paging.ts';
import { inSlices } from '../http/slices.ts';

const BY_LABEL = 'label.';
const KEYS: ReadonlyMap<string, (alert: Alert) => string> = new Map([
  ['fingerprint', (alert) => alert.labels.fingerprint],
  ['startsAt', (alert) => instantKey(alert.startsAt)],
  ['endsAt', (alert) => instantKey(alert.endsAt)],
  ['updatedAt', (alert) => instantKey(alert.updatedAt)],
  ['alertname', (alert) => alert.labels.get('alertname') ?? ''],
]);

function keyOf(field: string): (alert: Alert) => string {
  const label = field.slice(BY_LABEL.length);
  return KEYS.get(field) ?? ((alert) => alert.labels.get(label) ?? '');
}

const isField = (field: string): boolean =>
  KEYS.has(field) ||
  (field.startsWith(BY_LABEL) &&
    field.length > BY_LABEL.length &&
    field.length <= BY_LABEL.length + LABEL_NAME_LENGTH_MAX);

export async function alertPage({
  input,
  request,
  tenant,
}: Call<typeof getAlertPage>): Promise<HttpResponse> {
  const wanted = readPageRequest(input, {
    isField,
    fields: `${[...KEYS.keys()].join(', ')} or ${BY_LABEL}NAME`,
    byDefault: 'fingerprint',
  });
  const query = queryAlerts(tenant, request, tenant.parts.clock.wall());
  const key = keyOf(wanted.field);
  const collector = new PageCollector<Alert>(wanted);
  await inSlices(query.alerts, tenant.parts.timers, (alert) => {
    if (query.isSelected(alert)) collector.add(alert, key(alert), alert.labels.fingerprint);
  });
  const { items, next, total } = collector.page();
  const more = next === undefined ? '' : `"next":${JSON.stringify(next)},`;
  return okJson(
    `{"alerts":[${items.map((alert) => query.print(alert)).join(',')}],${more}"total":${total}}\n`,
  );
}
