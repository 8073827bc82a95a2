import * as all from './all.gen.ts';
import * as allOfGrafana from './grafana/all.gen.ts';
import { describeIntegration, type IntegrationDescription } from './description.ts';
import type { IntegrationSchema } from './setting-rows.ts';

export * from './all.gen.ts';
export * from './setting-rows.ts';
export { describeIntegration } from './description.ts';
export type { IntegrationDescription, SettingDescription } from './description.ts';
export { mailServerSettings } from './email.ts';
export { alertmanagerUrls } from './grafana/prometheus-alertmanager.ts';
export { keysOf, readIntegrationJson } from './read-integration.ts';

/** The integrations of Alertmanager by name. */
export const integrationSchemas: ReadonlyMap<string, IntegrationSchema> = new Map(
  Object.values(all).map((schema: IntegrationSchema) => [schema.name, schema]),
);

/** The types of contact points in Grafana by name. */
export const grafanaSchemas: ReadonlyMap<string, IntegrationSchema> = new Map(
  Object.values(allOfGrafana).map((schema: IntegrationSchema) => [schema.name, schema]),
);

/** Finds the schema by the `type` of a configured integration. */
export const schemaOfType = (type: string): IntegrationSchema | undefined =>
  type.startsWith(GRAFANA) ? grafanaSchemas.get(type.slice(GRAFANA.length)) : integrationSchemas.get(type);
const GRAFANA = 'grafana/';

/** Describes the integrations of Alertmanager, followed by those of Grafana. */
export const describeIntegrations = (): readonly IntegrationDescription[] =>
  [...integrationSchemas.values(), ...grafanaSchemas.values()].map(describeIntegration);
