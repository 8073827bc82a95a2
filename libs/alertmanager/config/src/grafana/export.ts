/**
 * Exports the running configuration in the format of provisioning files of Grafana, as Grafana itself does. It is
 * based on the rendered configuration, so secrets are masked.
 */
import { ROUTE_LABELS, REDACTED, SECRET_TOKEN } from '@tocsin/config-files';
import { LabelSet, parseMatchers } from '@tocsin/model';
import { isRecord, jsonOf } from '@tocsin/settings';
import type { DocNode, JsonValue } from '@tocsin/settings';
import { CONTACT_POINT_KEY, contactPointType } from '../sections/contact-point.ts';

export const EXPORTED = {
  'contact-points': 'contactPoints',
  policies: 'policies',
  'mute-timings': 'muteTimes',
  templates: 'templates',
} as const;
/** The name in the path of the API. */
export type ExportedSection = keyof typeof EXPORTED;

export interface Fields {
  readonly [key: string]: JsonValue;
}

/** `document` is the parsed `Configuration.rendered`. */
export function exportProvisioning(
  section: ExportedSection,
  document: DocNode,
  templates: readonly { readonly name: string; readonly text: string }[],
  orgId: number,
): JsonValue {
  const configuration = fieldsOf(jsonOf(document));
  const objects = {
    'contact-points': () => listOf(configuration['receivers']).map(contactPointOf),
    policies: () => policiesOf(fieldsOf(configuration['route'])),
    'mute-timings': () => [
      ...listOf(configuration['mute_time_intervals']),
      ...listOf(configuration['time_intervals']),
    ],
    templates: () => templates.map(({ name, text }) => ({ name, template: text })),
  }[section]();
  return { apiVersion: 1, [EXPORTED[section]]: objects.map((each) => ({ orgId, ...each })) };
}

/** Integrations of Alertmanager have the version `v0mimir1` in Grafana. */
function contactPointOf(receiver: Fields): Fields {
  const name = textOf(receiver['name']);
  const own = listOf(receiver[CONTACT_POINT_KEY]);
  const others = Object.entries(receiver).flatMap(([key, configs]) =>
    key.endsWith('_configs') && key !== CONTACT_POINT_KEY
      ? listOf(configs).map((settings) => ({
          ...contactPointType(key.slice(0, -'_configs'.length)),
          disableResolveMessage: settings['send_resolved'] === false,
          settings,
        }))
      : [],
  );
  const receivers = [...own, ...others].map((integration, index) => ({
    // Must be the same in each export, since Grafana identifies contact points by their UID.
    uid: LabelSet.fromObject({ name, index: String(index) }).hash,
    ...fieldsOf(redacted(integration)),
  }));
  return { name, receivers };
}

/** Masks secrets as Grafana does. */
function redacted(value: JsonValue): JsonValue {
  if (value === SECRET_TOKEN) return REDACTED;
  if (Array.isArray(value)) return (value as readonly JsonValue[]).map(redacted);
  return typeof value === 'object' && value !== null
    ? Object.fromEntries(Object.entries(value).map(([key, each]) => [key, redacted(each)]))
    : value;
}

/** The default policy tree, and those with names, which are among its routes. */
function policiesOf(root: Fields): readonly Fields[] {
  const { routes, ...others } = policyOf(root);
  const own = listOf(routes).filter((route) => policyName(route) === undefined);
  const named = listOf(routes).flatMap((route) => {
    const name = policyName(route);
    const { object_matchers: _, ...tree } = route;
    return name === undefined ? [] : [{ name, ...tree }];
  });
  return [given({ ...others, routes: own.length === 0 ? undefined : own }), ...named];
}

function policyName({ object_matchers: matchers }: Fields): string | undefined {
  const [first] = Array.isArray(matchers) ? (matchers as readonly JsonValue[]) : [];
  const [label, , name] = Array.isArray(first) ? (first as readonly JsonValue[]) : [];
  return label === ROUTE_LABELS.policy ? textOf(name) : undefined;
}

/** Converts a route and its children to a notification policy. */
export function policyOf(route: Fields): Fields {
  const { labels: _, match, match_re: matchRe, matchers, routes, ...others } = route;
  const objectMatchers = [
    ...Object.entries(fieldsOf(match)).map(([name, value]) => [name, '=', value]),
    ...Object.entries(fieldsOf(matchRe)).map(([name, value]) => [name, '=~', value]),
    ...(Array.isArray(matchers) ? (matchers as readonly JsonValue[]) : []).flatMap((text) =>
      parseMatchers(textOf(text), 'fallback').matchers.map(({ name, type, value }) => [name, type, value]),
    ),
  ];
  const children = listOf(routes).map(policyOf);
  return given({
    ...others,
    object_matchers: objectMatchers.length === 0 ? undefined : objectMatchers,
    routes: children.length === 0 ? undefined : children,
  });
}

const given = (fields: Readonly<Record<string, JsonValue | undefined>>): Fields =>
  Object.fromEntries(
    Object.entries(fields).flatMap(([key, value]) => (value === undefined ? [] : [[key, value]])),
  );

const fieldsOf = (value: JsonValue | undefined): Fields => (isRecord(value) ? value : {});
const listOf = (value: JsonValue | undefined): readonly Fields[] =>
  Array.isArray(value) ? (value as readonly JsonValue[]).map(fieldsOf) : [];
const textOf = (value: JsonValue | undefined): string => (typeof value === 'string' ? value : '');
