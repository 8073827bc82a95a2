import { AppError, orAppError } from '@tocsin/kernel';
import type { ReadDeps } from './integration.ts';
import { integrations } from './integrations.ts';

/**
 * Validates the settings of an integration when the configuration is loaded, and returns the error that
 * otherwise only the first notification would reveal.
 */
export function settingsError(integration: string, settingsJson: string, deps: ReadDeps): string | undefined {
  const definition = integrations.get(integration);
  if (definition === undefined)
    return `integration ${integration} is not supported: expected one of ${[...integrations.keys()].join(', ')}`;
  const read = orAppError(() => definition.read(settingsJson, { ...deps, isOnlyChecked: true }));
  return read instanceof AppError ? read.message : undefined;
}
