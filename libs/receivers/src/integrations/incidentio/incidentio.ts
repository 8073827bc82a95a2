/**
 * @module receivers/integrations/incidentio
 *
 * Posts the notification to an alert source of incident.io in the format of a webhook.
 */
import { LabelSet } from '@tocsin/model';
import { incidentio as schema } from '../settings.gen.ts';
import { defineIntegration, type IntegrationDefinition, type Message } from '../../define-integration.ts';
import { deliveryOf } from '../../delivery.ts';
import { errorTexts } from '../../http/error-texts.ts';
import { postText } from '../../http/post-json.ts';
import { noticeOf } from '../../settings-values.ts';
import { alertJson, webhookPayload } from '../webhook/payload.ts';
import {
  bytes,
  cutText,
  fits,
  longestWithin,
  shortenedNote,
  withoutListedCount,
} from '../../message-size.ts';

const BODY_BYTES_MAX = 512 * 1024;
/** If the annotations have to be cut, this many alerts share the limit. */
const LARGE_ALERTS_MAX = 10;

export const incidentio: IntegrationDefinition = defineIntegration(schema, async (job) => {
  const { settings, context } = job;
  const token = settings.alert_source_token;
  const answer = await postText(job, settings.url, `${bodyOf(job)}\n`, {
    secretHeaders: token === '' ? {} : { Authorization: `Bearer ${token}` },
  });
  return deliveryOf(answer, context.clock.wall(), errorTexts);
});

/** Lists as many alerts as fit, the firing ones first. If a few large ones do not fit, their annotations are cut. */
function bodyOf(message: Message): string {
  const { notification, rendering } = message;
  const limit = bytes(BODY_BYTES_MAX - 1);
  const whole = webhookPayload(message, '1');
  if (fits(whole, limit)) return whole;
  const notice = `${withoutListedCount(noticeOf(rendering))}\n${shortenedNote(message)}`.trimStart();
  const alerts = notification.alerts.toSorted(
    (a, b) => Number(a.status !== 'firing') - Number(b.status !== 'firing'),
  );
  const bodyWith = (
    listed: readonly string[],
    commonAnnotations = notification.commonAnnotations,
  ): string => {
    const truncatedAlerts = message.truncatedAlerts + alerts.length - listed.length;
    const shown = { ...message, truncatedAlerts, notification: { ...notification, commonAnnotations } };
    return webhookPayload(shown, '1', listed, notice);
  };
  const printed = alerts.map(alertJson);
  const fewer = longestWithin(limit, alerts.length, (more) => bodyWith(printed.slice(0, 1 + more)));
  if (fits(fewer, limit) && limit.sizeOf(fewer) > 0.9 * limit.max) return fewer;
  const shorter = longestWithin(limit, limit.max, (length) => {
    const cut = ({ pairs }: LabelSet): LabelSet =>
      LabelSet.of(pairs.map(([name, value]) => [name, cutText(value, length)]));
    const first = alerts.slice(0, LARGE_ALERTS_MAX);
    const listed = first.map((alert) => alertJson({ ...alert, annotations: cut(alert.annotations) }));
    return bodyWith(listed, cut(notification.commonAnnotations));
  });
  return fits(shorter, limit) ? shorter : fewer;
}
