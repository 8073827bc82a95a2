/** `POST /api/v2/tocsin/configuration/secrets`. `masked-secrets.ts` explains it. */
import type { compareSecrets, Output } from '@tocsin/api';
import { unexpected } from '@tocsin/kernel';
import { matchingHashes } from './masked-secrets.ts';
import type { Call } from '../http/handle.ts';

/** A changed file has about as many secrets as the running one. Many more would be guesses. */
const HASHES_PER_INTEGRATION = 5;
const HASHES_BESIDES = 100;

export function comparedSecrets({
  input,
  request,
  tenant: { configuration },
}: Call<typeof compareSecrets>): Output<typeof compareSecrets> {
  const { hashes, places } = input.body;
  const integrations = configuration.receivers.reduce((sum, each) => sum + each.integrations.length, 0);
  const hashesMax = HASHES_BESIDES + HASHES_PER_INTEGRATION * integrations;
  if (hashes.length > hashesMax) throw unexpected('hashes', `at most ${hashesMax}`, hashes.length);
  request.audit?.({ object: 'configuration' });
  return { matches: matchingHashes(configuration, places, hashes) };
}
