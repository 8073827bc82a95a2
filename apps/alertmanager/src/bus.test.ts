import { parseIni, resolveSettings, type SettingValues } from '@tocsin/settings';
import { describe, expect, it } from 'vitest';
import { busErrors, busOf, busWarnings } from './bus.ts';
import { settings } from './settings.ts';

const valuesOf = (...args: string[]): SettingValues<typeof settings> =>
  resolveSettings(settings, { args, env: {} }).values;

it('reads the Redis settings from a Grafana settings file', () => {
  const ini = parseIni(
    `[unified_alerting]
ha_redis_address = s1:26379,[::1]:26379
ha_redis_sentinel_mode_enabled = true
ha_redis_sentinel_master_name = main
ha_redis_sentinel_username = su
ha_redis_sentinel_password = sp
ha_redis_username = u
ha_redis_password = p
ha_redis_db = 2
ha_redis_prefix = grafana
ha_redis_peer_name = g1
ha_redis_max_conns = 3
ha_redis_tls_enabled = true
ha_redis_tls_cert_path = /c
ha_redis_tls_key_path = /k
ha_redis_tls_ca_path = /a
ha_redis_tls_server_name = redis
ha_redis_tls_insecure_skip_verify = true
ha_redis_tls_cipher_suites = TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256
ha_redis_tls_min_version = VersionTLS12
ha_peers = a:9094`,
    'grafana.ini',
  );
  const { values, warnings } = resolveSettings(settings, { args: [], env: {}, ini });
  expect([warnings, busErrors(values)]).toEqual([[], []]);
  expect(busOf(values)).toEqual({
    redis: {
      addresses: [
        { host: 's1', port: 26379 },
        { host: '::1', port: 26379 },
      ],
      mode: 'sentinel',
      sentinelMaster: 'main',
      sentinelUsername: 'su',
      sentinelPassword: 'sp',
      username: 'u',
      password: 'p',
      db: 2,
      prefix: 'grafana',
    },
    tls: {
      certPath: '/c',
      keyPath: '/k',
      caPath: '/a',
      serverName: 'redis',
      skipsVerify: true,
      cipherSuites: ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'],
      minVersion: 'VersionTLS12',
    },
  });
  expect(busWarnings(values).join()).toContain('remove --cluster.peer');
});

const REDIS = '--cluster.redis-address=r:6379';
const SENTINEL = '--cluster.redis-sentinel-mode-enabled';

describe('refuses to start and names the setting', () => {
  it.each([
    [[REDIS, SENTINEL, '--cluster.redis-cluster-mode-enabled'], 'exclude each other'],
    [[REDIS, SENTINEL], '--cluster.redis-sentinel-master-name: needed'],
    [[REDIS, '--cluster.redis-address=s:6379'], 'r:6379,s:6379: several addresses need'],
    [[REDIS, '--cluster.nats-url=nats://n'], 'exclude each other'],
    [[REDIS, '--cluster.redis-tls-enabled', '--cluster.redis-tls-min-version=2'], 'TLS version 2: expected'],
    [
      [REDIS, '--cluster.redis-tls-enabled', '--cluster.redis-tls-cipher-suites=X'],
      'cipher suite X: expected',
    ],
    [[REDIS, '--cluster.redis-tls-enabled', '--cluster.redis-tls-key-path=k'], 'needs both'],
    [['--cluster.nats-url=nats://user:hunter2@n:4222'], 'without a password in it'],
    [['--cluster.nats-url=nats://n:4222', '--cluster.nats-prefix=a.>'], '--cluster.nats-prefix=a.>'],
  ])('with %j', (args, why) => {
    const errors = busErrors(valuesOf(...args)).join('\n');
    expect(errors).toContain(why);
    expect(errors).not.toContain('hunter2');
  });

  it('uses gossip without Redis and NATS settings', () => {
    expect(busErrors(valuesOf())).toEqual([]);
    expect(busOf(valuesOf())).toBeUndefined();
  });
});
