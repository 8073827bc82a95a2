/** Finds the settings that an integration declares as its `destination`. */
import type { JsonValue } from '@tocsin/settings';
import { schemaOfType } from './schemas.ts';
import type { IntegrationSchema } from './setting-rows.ts';
import type { IntegrationConfig } from './integration-config.ts';

/** Whether `path`, such as `responders.0.name`, is one of the `declared` paths or lies below one. */
export const isWithin = (declared: readonly string[], path: string): boolean =>
  declared.some((each) => `${path}.`.toLowerCase().startsWith(`${each}.`.toLowerCase()));

/** Whether the setting at `path` takes part in deciding who gets a message. */
export const choosesDestination = ({ destination }: IntegrationSchema, path: string): boolean =>
  isWithin(destination.endpoint, path) || isWithin(destination.recipients, path);

/** Lists the values in nested settings that are not empty. The parts of a path are joined by dots. */
export function leavesOf(value: JsonValue, path = ''): readonly (readonly [path: string, text: string])[] {
  if (value === null || value === '') return [];
  if (typeof value !== 'object') return [[path, String(value)]];
  return Object.entries(value).flatMap(([name, each]) =>
    leavesOf(each, path === '' ? name : `${path}.${name}`),
  );
}

/** Returns the templates that choose the destination. If there are none, all messages go to the same people. */
export function destinationTemplates({
  type,
  settings,
}: Pick<IntegrationConfig, 'type' | 'settings'>): readonly string[] {
  const schema = schemaOfType(type);
  return leavesOf(settings).flatMap(([path, text]) =>
    schema !== undefined && choosesDestination(schema, path) && text.includes('{{') ? [text] : [],
  );
}

/** Returns the other templates of a chat, any of which may mention somebody. */
export function mentionTemplates({
  type,
  settings,
}: Pick<IntegrationConfig, 'type' | 'settings'>): readonly string[] {
  const schema = schemaOfType(type);
  if (schema?.destination.hasMentions !== true) return [];
  return leavesOf(settings).flatMap(([path, text]) =>
    text.includes('{{') && !choosesDestination(schema, path) && !isWithin(['templates'], path) ? [text] : [],
  );
}
