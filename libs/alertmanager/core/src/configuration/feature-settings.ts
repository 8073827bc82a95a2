/** The settings that only a feature can honour. Without that feature, they would be accepted and do nothing. */
import type { Configuration, RouteNode } from '@tocsin/alertmanager-config';

type Path = readonly (string | number)[];

const inReceivers =
  (field: 'canaryMs' | 'escalateAfterMs') =>
  ({ receivers }: Configuration): readonly Path[] =>
    receivers.flatMap((receiver, index) => (receiver[field] === undefined ? [] : [['receivers', index]]));

/** The routes below one with `resolve_delay` may only have inherited it. */
const dampedRoutes = ({ resolveDelayMs, routes }: RouteNode, path: Path): readonly Path[] =>
  resolveDelayMs === undefined
    ? routes.flatMap((child, index) => dampedRoutes(child, [...path, 'routes', index]))
    : [path];

export type FeatureSetting = 'canary' | 'escalate_after' | 'resolve_delay' | 'watchdogs';

/** Each function returns the objects of a configuration in which the setting is used. */
const USES: Readonly<Record<FeatureSetting, (configuration: Configuration) => readonly Path[]>> = {
  canary: inReceivers('canaryMs'),
  escalate_after: inReceivers('escalateAfterMs'),
  resolve_delay: ({ route }) => dampedRoutes(route, ['route']),
  watchdogs: ({ watchdogs = [] }) => (watchdogs.length === 0 ? [] : [[]]),
};

/** Returns the paths of the settings that are used, but not supported. */
export const unsupportedSettings = (
  configuration: Configuration,
  supported: readonly FeatureSetting[],
): readonly Path[] =>
  (Object.keys(USES) as FeatureSetting[])
    .filter((setting) => !supported.includes(setting))
    .flatMap((setting) => USES[setting](configuration).map((path) => [...path, setting]));
