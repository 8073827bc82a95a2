/** Builds a message with the code that also sends it, but nothing leaves this process. */
import type { NotifyRequest } from '@tocsin/contracts';
import { AppError } from '@tocsin/kernel';
import type { ReadDeps } from './integration.ts';
import { integrations } from './integrations.ts';
import { NOWHERE } from './settings-warnings.ts';

/** The text has no secrets, and is empty if it cannot be built. The settings must not name files. */
export async function buildMessage(
  integration: string,
  settingsJson: string,
  request: NotifyRequest,
  readDocument: ReadDeps['readDocument'],
): Promise<{ readonly text: string; readonly errors: readonly string[] }> {
  const definition = integrations.get(integration);
  // The service behind a gRPC integration builds its messages itself.
  if (definition === undefined || integration === 'grpc') return { text: '', errors: [] };
  const context = { ...NOWHERE, clock: { ...NOWHERE.clock, wall: () => request.askedAtMs ?? 0 } };
  try {
    const sender = definition.read(settingsJson, { readDocument, environment: () => undefined });
    const { message = '', templateFailures = [] } = await sender.notify(
      { ...request, wantsMessage: true },
      context,
    );
    return { text: message, errors: templateFailures };
  } catch (error) {
    if (error instanceof AppError) return { text: '', errors: [error.message] };
    throw error;
  }
}
