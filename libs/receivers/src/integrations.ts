import type { IntegrationDefinition } from './define-integration.ts';
import { integrationType } from './settings/setting-rows.ts';
import * as all from './integrations/senders.gen.ts';
import * as allOfGrafana from './integrations/grafana/senders.gen.ts';

/** Integrations by type, for example `slack` or `grafana/slack`. */
export const integrations: ReadonlyMap<string, IntegrationDefinition> = new Map(
  [...Object.values(all), ...Object.values(allOfGrafana)].map((definition: IntegrationDefinition) => [
    integrationType(definition.schema),
    definition,
  ]),
);
