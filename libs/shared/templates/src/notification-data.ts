/**
 * The data of notification templates in Alertmanager: `Data`, `Alert`, `KV` and `Pairs` with their methods, types
 * and JSON names.
 */
import type { Instant } from '@tocsin/model';
import { join } from './alertmanager-functions.ts';
import { timeOf } from './go-time.ts';
import {
  GoList,
  GoMap,
  GoStruct,
  LIST_OF_STRING,
  MAP_OF_STRING,
  PartialList,
  STRING,
  tableOf,
  textOf,
  type GoObject,
  type GoType,
  type Method,
  type Value,
} from './values.ts';

export type Labels = Iterable<readonly [name: string, value: string]>;

export interface NotificationAlert {
  /** `firing` or `resolved`. Data from other sources may contain any text. */
  readonly status: string;
  readonly labels: Labels;
  readonly annotations: Labels;
  readonly startsAt: Instant;
  /** The zero instant while the alert is firing. */
  readonly endsAt: Instant;
  readonly generatorURL: string;
  readonly fingerprint: string;
  /** The value of `GRAFANA_URL_ANNOTATION`. Templates do not see it. */
  readonly grafanaURL?: string | undefined;
}

export interface NotificationData {
  /** As returned by `quoteReceiver`. */
  readonly receiver: string;
  readonly status: string;
  readonly alerts: readonly NotificationAlert[];
  /** Tocsin only: the numbers of alerts that are missing in `alerts` because the message is too large. */
  readonly omitted?: { readonly firing: number; readonly resolved: number } | undefined;
  readonly notificationReason: string;
  readonly groupLabels: Labels;
  readonly commonLabels: Labels;
  readonly commonAnnotations: Labels;
  /** If absent, templates do not have the field, as in Alertmanager before 0.34. */
  readonly routeLabels?: Labels;
  readonly externalURL: string;
  /** Tocsin only: people acknowledge the message with this link. */
  readonly ackURL?: string | undefined;
}

/** Escapes all characters in the name of a receiver that have a meaning in regular expressions. */
export const quoteReceiver = (name: string): string => name.replace(/[\\.+*?()|[\]{}^$]/g, '\\$&');

/** In JSON, fields begin with a lower-case letter. `others` has the names that differ in another way. */
export const jsonNames =
  (others: Readonly<Record<string, string>> = {}) =>
  (field: string): string =>
    others[field] ?? field.charAt(0).toLowerCase() + field.slice(1);

const PAIR: GoType = { name: 'template.Pair', kind: 'struct' };

const STRINGS: GoType = {
  name: 'template.Strings',
  kind: 'slice',
  elem: STRING,
  underlying: LIST_OF_STRING,
  methods: tableOf<Method>({
    Join: {
      params: [STRING],
      call: (self, [separator], context) => join(textOf(separator) ?? '', self, context),
    },
  }),
};

const plain = (call: (self: GoObject) => Value): Method => ({ params: [], call });

const PAIRS: GoType = {
  name: 'template.Pairs',
  kind: 'slice',
  elem: PAIR,
  methods: tableOf({
    Names: plain((self) => strings(column(self, 'Name'))),
    Values: plain((self) => strings(column(self, 'Value'))),
    String: plain(pairsText),
  }),
  text: pairsText,
};

/** The type of labels and annotations. */
const KV: GoType = {
  name: 'template.KV',
  kind: 'map',
  elem: STRING,
  underlying: MAP_OF_STRING,
  methods: tableOf<Method>({
    SortedPairs: plain(sortedPairs),
    Names: plain((self) => strings(sortedNames(self))),
    Values: plain((self) => strings(column(sortedPairs(self), 'Value'))),
    String: plain((self) => pairsText(sortedPairs(self))),
    Remove: { params: [LIST_OF_STRING], call: (self, [names]) => remove(self, names) },
  }),
  text: (self) => pairsText(sortedPairs(self)),
};

export const kvOf = (labels: Labels): GoMap => new GoMap(KV, new Map<string, Value>(labels));

const textsOf = (list: Value): readonly string[] =>
  list instanceof GoList ? list.items.map((item) => textOf(item) ?? '') : [];

/** `alertname` comes first, the others are sorted by bytes. */
function sortedNames(self: GoObject): readonly string[] {
  if (!(self instanceof GoMap)) return [];
  const others = self.keys.filter((name) => name !== 'alertname');
  return self.entries.has('alertname') ? ['alertname', ...others] : others;
}

function sortedPairs(self: GoObject): GoList {
  const entries = self instanceof GoMap ? self.entries : new Map<string, Value>();
  const pairs = sortedNames(self).map((name) => {
    const fields = new Map<string, Value>([
      ['Name', name],
      ['Value', entries.get(name)],
    ]);
    return new GoStruct(PAIR, fields);
  });
  return new GoList(PAIRS, pairs);
}

function column(pairs: GoObject, field: 'Name' | 'Value'): readonly string[] {
  const items = pairs instanceof GoList ? pairs.items : [];
  return items.map((pair) => (pair instanceof GoStruct ? (textOf(pair.fields.get(field)) ?? '') : ''));
}

function pairsText(pairs: GoObject): string {
  const values = column(pairs, 'Value');
  return column(pairs, 'Name')
    .map((name, index) => `${name}=${values[index] ?? ''}`)
    .join(', ');
}

function remove(self: GoObject, names: Value): Value {
  const removed = new Set(textsOf(names));
  const entries = self instanceof GoMap ? self.entries : new Map<string, Value>();
  return new GoMap(KV, new Map([...entries].filter(([name]) => !removed.has(name))));
}

const strings = (items: readonly string[]): GoList => new GoList(STRINGS, items);

const ALERT: GoType = {
  name: 'template.Alert',
  kind: 'struct',
  jsonName: jsonNames(),
};

/** The type of a list of alerts with the methods `Firing` and `Resolved`. */
export function alertsType(name: string, alert: GoType): GoType {
  const plainList: GoType = { name: `[]${alert.name}`, kind: 'slice', elem: alert };
  const withStatus = (status: 'firing' | 'resolved'): Method => {
    // Templates often ask again for each alert.
    const known = new WeakMap<GoObject, GoList>();
    const call: Method['call'] = (self, _, { budget }) => {
      let list = known.get(self);
      if (list !== undefined) return list;
      budget.spend(self.steps);
      const items = self instanceof GoList ? self.items : [];
      const found = items.filter((item) => item instanceof GoStruct && item.fields.get('Status') === status);
      list =
        self instanceof PartialList
          ? new PartialList(plainList, found, new Map([[status, self.omitted.get(status) ?? 0]]))
          : new GoList(plainList, found);
      known.set(self, list);
      return list;
    };
    return { params: [], isLookup: true, call };
  };
  const methods = new Map([
    ['Firing', withStatus('firing')],
    ['Resolved', withStatus('resolved')],
  ]);
  return { name, kind: 'slice', elem: alert, underlying: plainList, methods };
}

/** The value of `.Alerts`. */
export const alertList = (
  type: GoType,
  items: readonly Value[],
  omitted: NotificationData['omitted'],
): GoList =>
  omitted === undefined || omitted.firing + omitted.resolved === 0
    ? new GoList(type, items)
    : new PartialList(type, items, new Map(Object.entries(omitted)));

const ALERTS: GoType = alertsType('template.Alerts', ALERT);

/** The dot of a notification. `.AckURL` is a method, so that `{{ . }}` and `toJson` print what Alertmanager prints. */
export class NotificationStruct extends GoStruct {
  readonly ackURL: string;

  constructor(type: GoType, ackURL: string | undefined, fields: ReadonlyMap<string, Value>) {
    super(type, fields);
    this.ackURL = ackURL ?? '';
  }
}

export const NOTIFICATION_METHODS: ReadonlyMap<string, Method> = new Map([
  ['AckURL', plain((self) => (self instanceof NotificationStruct ? self.ackURL : ''))],
]);

const DATA: GoType = {
  name: 'template.Data',
  methods: NOTIFICATION_METHODS,
  kind: 'struct',
  jsonName: jsonNames({ NotificationReason: 'notification_reason' }),
};

/** The fields of an alert that all kinds of templates have. */
export const alertFields = (alert: NotificationAlert): readonly (readonly [string, Value])[] => [
  ['Status', alert.status],
  ['Labels', kvOf(alert.labels)],
  ['Annotations', kvOf(alert.annotations)],
  ['StartsAt', timeOf(alert.startsAt)],
  ['EndsAt', timeOf(alert.endsAt)],
  ['GeneratorURL', alert.generatorURL],
  ['Fingerprint', alert.fingerprint],
];

const alertValue = (alert: NotificationAlert): GoStruct => new GoStruct(ALERT, new Map(alertFields(alert)));

/** The value of the dot in notification templates. */
export function notificationValue(data: NotificationData): GoStruct {
  return new NotificationStruct(
    DATA,
    data.ackURL,
    new Map<string, Value>([
      ['Receiver', data.receiver],
      ['Status', data.status],
      ['Alerts', alertList(ALERTS, data.alerts.map(alertValue), data.omitted)],
      ['NotificationReason', data.notificationReason],
      ['GroupLabels', kvOf(data.groupLabels)],
      ['CommonLabels', kvOf(data.commonLabels)],
      ['CommonAnnotations', kvOf(data.commonAnnotations)],
      ...(data.routeLabels === undefined ? [] : [['RouteLabels', kvOf(data.routeLabels)] as const]),
      ['ExternalURL', data.externalURL],
    ]),
  );
}
