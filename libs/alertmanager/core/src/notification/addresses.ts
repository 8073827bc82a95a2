/**
 * @module alertmanager-core/notification/addresses
 *
 * With `channel: '#{{ .CommonLabels.team }}'`, one integration reaches many channels. Only the receivers render
 * messages, but this replica must know where they go before it combines them in a digest. So it renders the settings
 * that the integration declares as its destination, with the data that the receivers will use. The result is the
 * address of the message. Addresses may contain secrets, so they are only compared, and never shown or stored.
 */
import type { Label, NotifyRequest, Timestamp } from '@tocsin/contracts';
import { orUndefined, type Clock } from '@tocsin/kernel';
import { zeroInstant, type Instant } from '@tocsin/model';
import {
  destinationTemplates,
  mentionTemplates,
  schemaOfType,
  type IntegrationConfig,
} from '@tocsin/receivers';
import type { JsonValue } from '@tocsin/settings';
import {
  DEFAULT_TEMPLATE_SET,
  GRAFANA_TEMPLATE_SET,
  grafanaNotificationOf,
  grafanaNotificationValue,
  notificationValue,
  quoteReceiver,
  stepsForAlerts,
  TemplateBudget,
  TemplateReserve,
  type NotificationData,
} from '@tocsin/templates';
import { compareUtf8 } from '@tocsin/wire';
import type { TemplateFile } from '../configuration/written-configuration.ts';
import type { IntegrationSettings } from './receivers-client.ts';
import { commonOf, labelSetOf } from './shorten.ts';

/** What the templates of an address may use, in addition to the steps for the alerts. */
const STEPS = 5_000;
const STEPS_MAX = 1_000_000;
const TEXT = 2_000_000;
/** `@ann`, but no mail address; `<@U1>`, `<@&1>` and `<!subteam^S1>`; `<users/1>` of Google Chat; `<at>Ann</at>` of Teams. */
const MENTION = /<(?:[@!]|users\/|at>)[^<>]*|(?<!\w)@[\w.-]+/g;

/** Returns undefined if a template fails. */
export type AddressOf = (request: NotifyRequest) => string | undefined;

export class Addresses {
  readonly #clock: Clock;
  readonly #reserve = new TemplateReserve();
  readonly #plain = new WeakMap<object, AddressOf | undefined>();
  readonly #withMentions = new WeakMap<object, AddressOf | undefined>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Returns undefined if all messages have the same address. Only `IntegrationSettings` contain the contents of secret
   * files, which may be templates, too. `withMentions` adds the people whom a chat message mentions. That renders all
   * its texts, so only digests ask for it.
   */
  of(
    source: IntegrationConfig | IntegrationSettings,
    { withMentions = false }: { readonly withMentions?: boolean } = {},
  ): AddressOf | undefined {
    const compiled = withMentions ? this.#withMentions : this.#plain;
    if (!compiled.has(source)) {
      const integration =
        'json' in source
          ? { type: source.integration, settings: JSON.parse(source.json) as JsonValue }
          : source;
      compiled.set(source, this.#compile(integration, withMentions ? mentionTemplates(integration) : []));
    }
    return compiled.get(source);
  }

  #compile(
    { type, settings }: Pick<IntegrationConfig, 'type' | 'settings'>,
    mentioning: readonly string[],
  ): AddressOf | undefined {
    const texts = destinationTemplates({ type, settings });
    if (texts.length + mentioning.length === 0) return undefined;
    const isGrafana = schemaOfType(type)?.dialect === 'grafana';
    const { templates: files = [] } = settings as { readonly templates?: readonly TemplateFile[] };
    const defaults = isGrafana ? GRAFANA_TEMPLATE_SET : DEFAULT_TEMPLATE_SET;
    const all = orUndefined(() => files.reduce((set, { name, text }) => set.add(name, text), defaults));
    if (all === undefined) return () => undefined;
    return (request) => {
      const now = this.#clock.wall();
      const data = dataOf(request);
      const alerts = data.alerts.map((each) => ({
        labels: { pairs: each.labels },
        annotations: { pairs: each.annotations },
      }));
      const allowance = { steps: STEPS + stepsForAlerts(alerts), stepsMax: STEPS_MAX, text: TEXT };
      const budget = TemplateBudget.of(allowance, this.#reserve, now);
      const extras = { groupKey: request.groupKey, truncatedAlerts: 0, now };
      const value = isGrafana
        ? grafanaNotificationValue(grafanaNotificationOf(data, extras))
        : notificationValue(data);
      const render = (text: string): string | undefined =>
        orUndefined(() => all.compile('', text).execute(value, { now, budget }));
      const parts = texts.map(render);
      if (parts.includes(undefined)) return undefined;
      // The receivers replace a text that fails with the default one, which mentions nobody.
      const mentions = new Set(mentioning.flatMap((text) => render(text)?.match(MENTION) ?? []));
      return JSON.stringify([...parts, ...[...mentions].sort(compareUtf8)]);
    };
  }
}

const pairsOf = (labels: readonly Label[]): readonly (readonly [string, string])[] =>
  labelSetOf(labels).pairs;
const timeOf = (time: Timestamp | undefined, offsetMinutes = 0): Instant =>
  time === undefined ? zeroInstant : { offsetMinutes, seconds: time.seconds, nanos: time.nanos };

function dataOf(request: NotifyRequest): NotificationData {
  const { commonLabels, commonAnnotations } = request.omitted ?? commonOf(request.alerts);
  return {
    receiver: quoteReceiver(request.receiver?.groupName ?? ''),
    status: request.alerts.some(({ endsAt }) => endsAt === undefined) ? 'firing' : 'resolved',
    alerts: request.alerts.map(({ labels, annotations, startsAt, endsAt, generatorUrl, ...offsets }) => ({
      status: endsAt === undefined ? 'firing' : 'resolved',
      labels: pairsOf(labels),
      annotations: pairsOf(annotations),
      startsAt: timeOf(startsAt, offsets.startOffsetMinutes),
      endsAt: timeOf(endsAt, offsets.endOffsetMinutes),
      generatorURL: generatorUrl,
      fingerprint: labelSetOf(labels).fingerprint,
    })),
    notificationReason: request.reason,
    groupLabels: pairsOf(request.groupLabels),
    commonLabels: pairsOf(commonLabels),
    commonAnnotations: pairsOf(commonAnnotations),
    routeLabels: pairsOf(request.routeLabels),
    externalURL: request.externalUrl,
    ackURL: request.ackUrl,
  };
}
