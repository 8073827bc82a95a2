/** Calls Opsgenie's alert API (tests/conformance/spec/integrations.md 5.5) for both Alertmanager and Grafana. */
import type { OutgoingRequest } from '@tocsin/http-client';
import type { SendJob } from '../../define-integration.ts';
import { deliveryOf } from '../../delivery.ts';
import { omitEmpty, omitEmptyList, type GoJson } from '../../go-json.ts';
import { postJson } from '../../http/post-json.ts';
import type { Delivery } from '../../integration.ts';
import { truncateCodePoints } from '../../truncate.ts';
import { codePoints, textWithin } from '../../message-size.ts';

/** Limits of Opsgenie, in characters. */
const MAX = { message: 130, description: 15_000, source: 100, entity: 512, note: 25_000, item: 50 };
const TAGS_MAX = 20;
const ACTIONS_MAX = 10;

export type Call = readonly [method: OutgoingRequest['method'], path: string, body: GoJson];

/** Sends the calls in order, and stops after the first failure. Rejects with AppError. */
export async function callOpsgenie(
  job: SendJob,
  alertsUrl: string,
  apiKey: string,
  calls: readonly Call[],
): Promise<Delivery> {
  let delivery: Delivery = { status: 'delivered', statusCode: 0 };
  for (const [method, path, body] of calls) {
    const answer = await postJson(job, `${alertsUrl}${path}`, body, {
      method,
      secretHeaders: { Authorization: `GenieKey ${apiKey}` },
    });
    delivery = deliveryOf(answer, job.context.clock.wall());
    if (delivery.status !== 'delivered') break;
  }
  return delivery;
}

export const withinLimit = (name: keyof typeof MAX, text: string): string =>
  truncateCodePoints(text, MAX[name]);

export const descriptionOf = (job: SendJob, text: string): string =>
  textWithin(job, codePoints(MAX.description), text);

export const tagsOf = (tags: readonly string[]): GoJson => listWithin(TAGS_MAX, tags);
export const actionsOf = (actions: readonly string[]): GoJson => listWithin(ACTIONS_MAX, actions);
const listWithin = (max: number, items: readonly string[]): GoJson =>
  omitEmptyList(items.slice(0, max).map((item) => withinLimit('item', item)));

interface Responder {
  readonly id: string;
  readonly name: string;
  readonly username: string;
  readonly type: string;
}

/** Leaves out responders without a type or without id and name, because Opsgenie would reject the whole alert. */
export function responderOf({ id, name, username, type }: Responder): readonly GoJson[] {
  if (type === 'teams') return splitList(name).map((team) => ({ name: team, type: 'team' }));
  if (type === '' || (id === '' && name === '' && username === '')) return [];
  return [{ id: omitEmpty(id), name: omitEmpty(name), username: omitEmpty(username), type }];
}

export const splitList = (text: string): readonly string[] =>
  text
    .trim()
    .split(',')
    .filter((part) => part !== '');
