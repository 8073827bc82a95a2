/**
 * Settings of the Redis or NATS server through which cluster members communicate. They are plain values that
 * can be passed to the worker thread.
 */
import type { Bus } from '@tocsin/cluster-core';
import type { NatsBusOptions } from '../nats/nats-bus.ts';
import type { RedisBusOptions } from '../redis/redis-bus.ts';
import { readBusTls, readPem, type BusTls } from './bus-tls.ts';

export type BusSettings = { readonly tls?: BusTls } & (
  | { readonly redis: Omit<RedisBusOptions, 'tls'> }
  | { readonly nats: Omit<NatsBusOptions, 'tls' | 'credentials'> & { readonly credentialsPath: string } }
);

/** Tells whether clients of the server need a password, credentials or a certificate. */
export function hasBusLogin(settings: BusSettings): boolean {
  const { password } = 'redis' in settings ? settings.redis : settings.nats;
  const hasCredentials = 'nats' in settings && settings.nats.credentialsPath !== '';
  return password !== '' || hasCredentials || (settings.tls !== undefined && settings.tls.certPath !== '');
}

/**
 * Reads certificates and credentials, but does not connect yet. Throws AppError `invalid` for a file that
 * cannot be read.
 */
export async function makeBus(settings: BusSettings): Promise<Bus> {
  const tls = settings.tls === undefined ? {} : { tls: await readBusTls(settings.tls) };
  if ('redis' in settings) {
    const { RedisBus } = await import('../redis/redis-bus.ts');
    return new RedisBus({ ...settings.redis, ...tls });
  }
  const { NatsBus } = await import('../nats/nats-bus.ts');
  const credentials = (await readPem(settings.nats.credentialsPath)) ?? '';
  return new NatsBus({ ...settings.nats, credentials, ...tls });
}
