/**
 * @module alertmanager/bus
 *
 * Checks the settings of `bus-rows.ts` and connects to Redis or NATS.
 */
import { busTlsErrors, type BusSettings, type BusTls } from '@tocsin/cluster-adapters';
import type { SettingValues } from '@tocsin/settings';
import type { busRows } from './bus-rows.ts';

type Values = SettingValues<typeof busRows>;

/** One line for each error. The first three have the same text as in Grafana. */
export function busErrors(values: Values): readonly string[] {
  if (values.clusterRedisAddress.length === 0) return natsErrors(values);
  const errors: string[] = [];
  const { clusterRedisClusterMode: isCluster, clusterRedisSentinelMode: isSentinel } = values;
  if (isCluster && isSentinel)
    errors.push(
      '--cluster.redis-cluster-mode-enabled and --cluster.redis-sentinel-mode-enabled exclude each other',
    );
  if (isSentinel && values.clusterRedisSentinelMaster === '')
    errors.push('--cluster.redis-sentinel-master-name: needed with --cluster.redis-sentinel-mode-enabled');
  if (!isCluster && !isSentinel && values.clusterRedisAddress.length > 1)
    errors.push(
      `--cluster.redis-address=${values.clusterRedisAddress.join(',')}: several addresses need --cluster.redis-cluster-mode-enabled or --cluster.redis-sentinel-mode-enabled`,
    );
  if (values.clusterNatsUrl.length > 0)
    errors.push('--cluster.redis-address and --cluster.nats-url exclude each other');
  const tls = redisTls(values);
  return tls === undefined
    ? errors
    : [...errors, ...busTlsErrors(tls).map((why) => `--cluster.redis-tls-*: ${why}`)];
}

function natsErrors(values: Values): readonly string[] {
  const errors = values.clusterNatsUrl
    .filter((url) => !/^(?:nats|tls):\/\/[^/@\s]+$/.test(url))
    .map(() => '--cluster.nats-url: expected nats://host:4222 or tls://host:4222, without a password in it');
  if (/[\s*>]|^\.|\.\.|\.$/.test(values.clusterNatsPrefix))
    errors.push(
      `--cluster.nats-prefix=${values.clusterNatsPrefix}: expected the beginning of a subject, without wildcards`,
    );
  const tls = natsTls(values);
  return [...errors, ...busTlsErrors(tls).map((why) => `--cluster.nats-tls-*: ${why}`)];
}

/** Undefined if the members use gossip. */
export function busOf(values: Values): BusSettings | undefined {
  if (values.clusterRedisAddress.length > 0) {
    const tls = redisTls(values);
    return { redis: redisOf(values), ...(tls === undefined ? {} : { tls }) };
  }
  if (values.clusterNatsUrl.length === 0) return undefined;
  const needsTls =
    values.clusterNatsUrl.some((url) => url.startsWith('tls:')) ||
    values.clusterNatsTlsCa !== '' ||
    values.clusterNatsTlsCert !== '';
  return {
    nats: {
      servers: values.clusterNatsUrl,
      username: values.clusterNatsUsername,
      password: values.clusterNatsPassword,
      credentialsPath: values.clusterNatsCredentials,
      prefix: values.clusterNatsPrefix,
    },
    ...(needsTls ? { tls: natsTls(values) } : {}),
  };
}

/** Settings that have no effect, or a surprising one. */
export function busWarnings(values: Values & { readonly clusterPeer: readonly string[] }): readonly string[] {
  const isRedis = values.clusterRedisAddress.length > 0;
  const warnings: string[] = [];
  if (values.clusterPeer.length > 0 && (isRedis || values.clusterNatsUrl.length > 0))
    warnings.push(
      `Peers are ignored, because members communicate through ${isRedis ? 'Redis' : 'NATS'}; remove --cluster.peer`,
    );
  if (isRedis && values.clusterRedisPrefix === '')
    warnings.push('Keys of other programs could be mistaken for cluster members; set --cluster.redis-prefix');
  return warnings;
}

type RedisSettings = Extract<BusSettings, { readonly redis: unknown }>['redis'];

function redisOf(values: Values): RedisSettings {
  return {
    addresses: values.clusterRedisAddress.map(addressOf),
    mode: values.clusterRedisClusterMode
      ? 'cluster'
      : values.clusterRedisSentinelMode
        ? 'sentinel'
        : 'standalone',
    sentinelMaster: values.clusterRedisSentinelMaster,
    sentinelUsername: values.clusterRedisSentinelUsername,
    sentinelPassword: values.clusterRedisSentinelPassword,
    username: values.clusterRedisUsername,
    password: values.clusterRedisPassword,
    db: values.clusterRedisDb,
    prefix: values.clusterRedisPrefix,
  };
}

function addressOf(address: string): { readonly host: string; readonly port: number } {
  const colon = address.lastIndexOf(':');
  const host = address.slice(0, colon).replace(/^\[|\]$/g, '');
  return { host: host === '' ? 'localhost' : host, port: Number(address.slice(colon + 1)) };
}

function redisTls(values: Values): BusTls | undefined {
  if (!values.clusterRedisTls) return undefined;
  return {
    certPath: values.clusterRedisTlsCert,
    keyPath: values.clusterRedisTlsKey,
    caPath: values.clusterRedisTlsCa,
    serverName: values.clusterRedisTlsServerName,
    skipsVerify: values.clusterRedisTlsSkipVerify,
    cipherSuites: values.clusterRedisTlsCipherSuites,
    minVersion: values.clusterRedisTlsMinVersion,
  };
}

const natsTls = (values: Values): BusTls => ({
  certPath: values.clusterNatsTlsCert,
  keyPath: values.clusterNatsTlsKey,
  caPath: values.clusterNatsTlsCa,
  serverName: '',
  skipsVerify: false,
  cipherSuites: [],
  minVersion: '',
});
