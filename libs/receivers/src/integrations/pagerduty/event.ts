/** Sends events to PagerDuty (tests/conformance/spec/integrations.md 5.4) for both Alertmanager and Grafana. */
import type { SendJob } from '../../define-integration.ts';
import { deliveryOf, withErrorContext } from '../../delivery.ts';
import { goJson, omitEmpty, omitEmptyList, type GoJson } from '../../go-json.ts';
import type { Delivery } from '../../integration.ts';
import { errorTexts } from '../../http/error-texts.ts';
import { detailsCutter } from './details.ts';
import {
  bytes,
  codePoints,
  fits,
  longestWithin,
  shortenedNote,
  textWithin,
  withoutListedCount,
  SHORTENED_IMAGES_MAX,
} from '../../message-size.ts';

const SUMMARY_CODE_POINTS_MAX = 1024;
const EVENT_BYTES_MAX = 512_000;

/** An incident in the Events API v2. */
interface Incident {
  readonly routingKey: string;
  readonly summary: string;
  readonly source: string;
  readonly severity: string;
  readonly class: string;
  readonly component: string;
  readonly group: string;
  readonly client: string;
  readonly clientUrl: string;
  readonly images: readonly GoJson[];
  readonly links: readonly GoJson[];
}

/** Rejects with AppError. */
export const postIncident = (
  job: SendJob,
  url: string,
  incident: Incident,
  details: GoJson,
): Promise<Delivery> =>
  postEvent(job, url, 'PagerDuty', { summary: incident.summary, details }, (shown) => ({
    routing_key: incident.routingKey,
    dedup_key: job.dedupKey(),
    event_action: actionOf(job),
    payload: {
      summary: shown.summary,
      // PagerDuty refuses events without a source.
      source: incident.source || 'Alertmanager',
      severity: incident.severity,
      class: omitEmpty(incident.class),
      component: omitEmpty(incident.component),
      group: omitEmpty(incident.group),
      custom_details: shown.details,
    },
    client: omitEmpty(incident.client),
    client_url: omitEmpty(incident.clientUrl),
    images: omitEmptyList(incident.images.slice(0, shown.imagesMax)),
    links: omitEmptyList(incident.links),
  }));

interface Content {
  readonly summary: string;
  readonly details: GoJson;
}

/** Sends the event. If it is too large for PagerDuty, the details are shortened. Rejects with AppError. */
export async function postEvent(
  job: SendJob,
  url: string,
  api: string,
  content: Content,
  eventOf: (shown: Content & { readonly imagesMax: number }) => GoJson,
): Promise<Delivery> {
  const { send, context } = job;
  const limit = bytes(EVENT_BYTES_MAX - 1);
  const summary = textWithin(job, codePoints(SUMMARY_CODE_POINTS_MAX), content.summary);
  let body = goJson(eventOf({ summary, details: content.details, imagesMax: Infinity }));
  if (!fits(body, limit)) {
    const cut = detailsCutter(content.details, shortenedNote(job));
    const shown = { summary: withoutListedCount(summary).trimEnd(), imagesMax: SHORTENED_IMAGES_MAX };
    body = longestWithin(limit, limit.max, (length) => goJson(eventOf({ details: cut(length), ...shown })));
  }
  const headers = { 'Content-Type': 'application/json' };
  const answer = await withErrorContext(
    `failed to post message to ${api}`,
    send({ method: 'POST', url, headers, body: `${body}\n` }),
  );
  return deliveryOf(answer, context.clock.wall(), (text) => (answer.status === 400 ? errorTexts(text) : ''));
}

export const actionOf = ({ notification }: SendJob): string =>
  notification.status === 'firing' ? 'trigger' : 'resolve';
