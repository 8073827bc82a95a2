/** Reads `receivers`: names, labels and lists of integrations (tests/conformance/spec/alertmanager.md 1.8). */
import {
  readBoolean,
  readCount,
  readDuration,
  readItems,
  readStringMap,
  readText,
  setField,
  filesIn,
  settingMap,
  toJson,
  type ReadingContext,
  type Setting,
  type SettingMap,
} from '@tocsin/config-files';
import { AppError, assert } from '@tocsin/kernel';
import { createMatcher, goQuote, LabelSet } from '@tocsin/model';
import {
  integrationSchemas,
  schemaOfType,
  readIntegration,
  type ReadIntegration,
  type GlobalConfig,
  type IntegrationConfig,
} from '@tocsin/receivers';
import { formatDuration, parseDuration } from '@tocsin/settings';
import type { Field } from '@tocsin/settings';
import type { RateLimit, ReceiverConfig, StormDigest } from '../configuration.ts';
import { CONTACT_POINT_KEY, readContactPoint } from './contact-point.ts';
import { readMatchers } from './matchers.ts';

/** Alertmanager notifies a receiver's integrations in this order. */
const ORDER: readonly string[] = [
  'discord',
  'email',
  'incidentio',
  'pagerduty',
  'slack',
  'webhook',
  'opsgenie',
  'wechat',
  'pushover',
  'victorops',
  'sns',
  'telegram',
  'webex',
  'msteams',
  'msteamsv2',
  'jira',
  'rocketchat',
  'mattermost',
];
/** Integrations that only Tocsin has come last. */
const INTEGRATIONS: readonly string[] = [...new Set([...ORDER, ...integrationSchemas.keys()])];
const listKey = (integration: string): `${string}_configs` => `${integration}_configs`;

/** More frequent test messages would annoy people and load the service behind the receiver. */
const CANARY_MIN_MS = 60_000;
const STORM_MESSAGES_MAX = 10_000;

export interface ReadReceiver {
  readonly field: Field;
  readonly receiver: ReceiverConfig;
  readonly rendered: SettingMap;
}

export function readReceiver(field: Field, global: GlobalConfig, context: ReadingContext): ReadReceiver {
  const fields =
    setField(field)?.object([
      'name',
      'labels',
      'fallback',
      'escalate_after',
      'canary',
      'silence_reminder',
      'rate_limit',
      'digest',
      'storm_digest',
      'send_resolved_when_suppressed',
      ...INTEGRATIONS.map(listKey),
      CONTACT_POINT_KEY,
    ]) ?? {};
  const name = readText(fields.name) ?? '';
  if (name === '') field.fail('missing name in receiver');
  const labels = readLabels(fields.labels, name);
  const rateLimit = setField(fields.rate_limit)?.parsed(parseRateLimit);
  const takesDigests = readBoolean(fields.digest);
  const integrations: IntegrationConfig[] = [];
  const lists: (readonly [string, Setting])[] = [];
  for (const integration of INTEGRATIONS) {
    const list = fields[listKey(integration)];
    if (list === undefined) continue;
    const read = readIntegrations(list, integration, global, context);
    if (read.length > 0) lists.push([listKey(integration), read.map(({ rendered }) => rendered)]);
    for (const [index, { sendResolved, settings }] of read.entries()) {
      integrations.push({
        type: integration,
        integration,
        index,
        place: [listKey(integration), index],
        sendResolved,
        settings: toJson(settings),
        files: filesIn(settings),
      });
    }
  }
  const contactPoint = readContactPoint(fields[CONTACT_POINT_KEY], global, context);
  if (contactPoint.rendered.length > 0) {
    if (lists.length > 0)
      fields[CONTACT_POINT_KEY]?.fail(
        `cannot be combined with ${lists.map(([key]) => key).join(', ')} in one receiver; use a separate receiver`,
      );
    integrations.push(...contactPoint.integrations);
    lists.push([CONTACT_POINT_KEY, contactPoint.rendered]);
  }
  const storm = readStormDigest(setField(fields.storm_digest), integrations, context);
  if (storm !== undefined && takesDigests === false)
    fields.storm_digest?.fail('cannot be combined with digest: false; remove one of them');
  const sendsSuppressedEnds = readBoolean(fields.send_resolved_when_suppressed);
  const fallback = readText(fields.fallback);
  const escalateAfterMs = readEscalateAfter(fields.escalate_after, fallback);
  const canaryMs = readDuration(fields.canary) || undefined;
  if (canaryMs !== undefined && canaryMs < CANARY_MIN_MS)
    fields.canary?.fail(`expected at least 1m, found ${formatDuration(canaryMs)}`);
  const silenceReminderMs = readDuration(fields.silence_reminder) || undefined;
  return {
    field,
    receiver: {
      name,
      labels: LabelSet.of([...labels, ['name', name]]),
      integrations: integrations.map((each) =>
        each.sendResolved && (sendsSuppressedEnds ?? schemaOfType(each.type)?.keepsIncident === true)
          ? { ...each, sendResolvedWhenSuppressed: true }
          : each,
      ),
      ...(fallback === undefined ? {} : { fallback }),
      ...(escalateAfterMs === undefined ? {} : { escalateAfterMs }),
      ...(canaryMs === undefined ? {} : { canaryMs }),
      ...(silenceReminderMs === undefined ? {} : { silenceReminderMs }),
      ...(rateLimit === undefined ? {} : { rateLimit }),
      ...(takesDigests === false ? { isWithoutDigests: true } : {}),
      ...(storm === undefined ? {} : { stormDigest: storm.stormDigest }),
    },
    rendered: settingMap([
      ['name', name],
      ['labels', labels.size === 0 ? undefined : labels],
      ['fallback', fallback],
      ['escalate_after', escalateAfterMs && formatDuration(escalateAfterMs)],
      ['canary', canaryMs === undefined ? undefined : formatDuration(canaryMs)],
      ['silence_reminder', silenceReminderMs === undefined ? undefined : formatDuration(silenceReminderMs)],
      ['rate_limit', rateLimit && `${rateLimit.count}/${formatDuration(rateLimit.perMs)}`],
      ['digest', takesDigests],
      ['storm_digest', storm?.rendered],
      ['send_resolved_when_suppressed', sendsSuppressedEnds],
      ...lists,
    ]),
  };
}

function readStormDigest(
  field: Field | undefined,
  integrations: readonly IntegrationConfig[],
  context: ReadingContext,
): { readonly stormDigest: StormDigest; readonly rendered: SettingMap } | undefined {
  const fields = field?.object(['messages_per_minute', 'critical_matchers']);
  if (field === undefined || fields === undefined) return undefined;
  if (setField(fields.messages_per_minute) === undefined)
    return field.fail('needs messages_per_minute, the number of messages that are sent at once, such as 10');
  const perMinute = readCount(fields.messages_per_minute, 1, STORM_MESSAGES_MAX);
  const given = setField(fields.critical_matchers);
  const { matchers, rendered } = readMatchers({ matchers: given }, context);
  if (matchers.length === 0)
    given?.fail(
      'expected at least one matcher, such as severity="critical"; without any, every alert is critical',
    );
  // This is no error, because an API may replace the contact point of a receiver and keep its other settings.
  if (!integrations.some(({ type }) => schemaOfType(type)?.takesDigests === true))
    context.warnings.push({
      at: field.node,
      message: `${field.path}: has no effect, because only chat, mail and push messages get digests, and this receiver sends none`,
    });
  if (perMinute === undefined) return undefined;
  const critical = given === undefined ? [createMatcher('severity', '=', 'critical')] : matchers;
  return {
    stormDigest: { perMinute, critical },
    rendered: settingMap([
      ['messages_per_minute', perMinute],
      ['critical_matchers', rendered.matchers],
    ]),
  };
}

function readEscalateAfter(field: Field | undefined, fallback: string | undefined): number | undefined {
  const afterMs = readDuration(field);
  if (afterMs === 0) field?.fail('expected a duration such as 15m, found 0s');
  if (afterMs !== undefined && fallback === undefined)
    field?.fail('needs fallback, the name of the receiver to escalate to');
  return afterMs;
}

/** Every fallback receiver must exist, and fallbacks must not form a loop. */
export function checkFallbacks(receivers: readonly ReadReceiver[]): void {
  const next = new Map(receivers.map(({ receiver }) => [receiver.name, receiver.fallback]));
  const loops = loopsIn(next);
  for (const { field, receiver } of receivers) {
    const { name, fallback } = receiver;
    if (fallback !== undefined && !next.has(fallback))
      field.fail(`undefined receiver ${goQuote(fallback)} used as fallback of ${goQuote(name)}`);
    const loop = loops.get(name);
    if (loop !== undefined) field.fail(`fallback receivers form a loop: ${loop.map(goQuote).join(' -> ')}`);
  }
}

/** A loop is reported for this many of its members, because each report lists all of them. */
const LOOP_REPORTS_MAX = 10;

/** Returns the way from a receiver back to itself, for those that are in a loop. Each is visited once. */
function loopsIn(next: ReadonlyMap<string, string | undefined>): ReadonlyMap<string, readonly string[]> {
  const loops = new Map<string, readonly string[]>();
  const visited = new Set<string>();
  for (const start of next.keys()) {
    const way: string[] = [];
    let at: string | undefined = start;
    for (; at !== undefined && !visited.has(at); at = next.get(at)) {
      visited.add(at);
      way.push(at);
    }
    const loop = at !== undefined && way.includes(at) ? way.slice(way.indexOf(at)) : [];
    for (const [index, name] of loop.slice(0, LOOP_REPORTS_MAX).entries())
      loops.set(name, [...loop.slice(index), ...loop.slice(0, index + 1)]);
  }
  return loops;
}

/** Parses `30/1m`: the number of notifications and the period. */
function parseRateLimit(text: string): RateLimit {
  const [, count = '', per = ''] = /^([1-9]\d{0,5})\/(.+)$/.exec(text) ?? [];
  const perMs = per === '' ? 0 : parseDuration(per);
  if (perMs > 0) return { count: Number(count), perMs };
  throw AppError.invalid(
    `expected a number of notifications and a period, such as 30/1m, found ${JSON.stringify(text)}`,
  );
}

// The label `name` is always added, so a value in the file must match it.
function readLabels(field: Field | undefined, name: string): ReadonlyMap<string, string> {
  const labels = readStringMap(field) ?? new Map<string, string>();
  const given = labels.get('name');
  if (given !== undefined && given !== name) {
    field?.fail(`receiver label "name" must match receiver name ${goQuote(name)}, got ${goQuote(given)}`);
  }
  return labels;
}

function readIntegrations(
  list: Field,
  integration: string,
  global: GlobalConfig,
  context: ReadingContext,
): readonly ReadIntegration[] {
  const schema = integrationSchemas.get(integration);
  const items = readItems(list);
  assert(schema !== undefined, 'every list belongs to an integration');
  return items.flatMap((item) => {
    if (!item.isNull) return [readIntegration(schema, item, global, context)];
    item.fail(`missing ${integration} config`);
    return [];
  });
}
