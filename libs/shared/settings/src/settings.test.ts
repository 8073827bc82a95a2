import { describe, expect, expectTypeOf, it } from 'vitest';
import { AppError, InvariantError } from '@tocsin/kernel';
import { parseIni } from './ini.ts';
import { helpText, sampleIni, settingsReference } from './settings-print.ts';
import { environmentNames, resolveSettings, settingsRequest } from './settings.ts';
import type { SettingInputs, SettingsTable } from './settings.ts';

const table = {
  listen: {
    type: 'address',
    flag: 'cluster.listen-address',
    grafana: 'unified_alerting.ha_listen_address',
    default: '0.0.0.0:9094',
    canBeEmpty: true,
    doc: 'Listen address for cluster. Set to empty string to disable HA mode.',
  },
  peers: {
    type: 'list',
    of: 'address',
    flag: 'cluster.peer',
    grafana: 'unified_alerting.ha_peers',
    default: [],
    doc: 'Initial peers (may be repeated).',
  },
  features: { type: 'list', flag: 'enable-feature', default: [], isSplit: true, doc: 'Features to turn on.' },
  peerTimeoutMs: {
    type: 'duration',
    flag: 'cluster.peer-timeout',
    grafana: 'unified_alerting.ha_peer_timeout',
    default: '15s',
    min: '1s',
    max: '5m',
    doc: `Time to wait between peers
          to send notifications.`,
  },
  redisPassword: {
    type: 'secret',
    ini: 'redis.password',
    grafana: 'unified_alerting.ha_redis_password',
    default: '',
    doc: 'Password of Redis.',
  },
  database: {
    type: 'url',
    flag: 'database.url',
    default: '',
    schemes: ['postgres'],
    doc: 'Where state is kept.',
  },
  level: {
    type: 'enum',
    flag: 'log.level',
    values: ['debug', 'info'],
    default: 'info',
    doc: 'Least severe level.',
  },
  isInsecure: { type: 'bool', flag: 'cluster.insecure', default: false, doc: 'Allow it.' },
  concurrency: {
    type: 'int',
    flag: 'web.get-concurrency',
    default: 0,
    max: 64,
    doc: 'GET requests at once.',
  },
  ratio: { type: 'float', flag: 'memory.ratio', default: 0.9, min: 0, max: 1, doc: 'Share of the memory.' },
  file: { type: 'path', flag: 'config.file', default: 'alertmanager.yml', doc: 'Configuration file.' },
} as const;

const resolve = (inputs: Partial<SettingInputs<typeof table>> = {}) =>
  resolveSettings(table, { args: [], env: {}, ...inputs });
const errorsOf = (inputs: Partial<SettingInputs<typeof table>>): readonly string[] => {
  try {
    resolve(inputs);
  } catch (error) {
    if (error instanceof AppError && error.code === 'invalid') return error.message.split('\n');
    throw error;
  }
  return [];
};

describe('resolveSettings', () => {
  it('returns values with the types that the table declares', () => {
    const { values } = resolve();
    expectTypeOf(values.peerTimeoutMs).toEqualTypeOf<number>();
    expectTypeOf(values.level).toEqualTypeOf<'debug' | 'info'>();
    expectTypeOf(values.peers).toEqualTypeOf<readonly string[]>();
    expectTypeOf(values.isInsecure).toEqualTypeOf<boolean>();
    expectTypeOf(values.redisPassword).toEqualTypeOf<string>();
    expect(values).toEqual({
      listen: '0.0.0.0:9094',
      peers: [],
      features: [],
      peerTimeoutMs: 15_000,
      redisPassword: '',
      database: '',
      level: 'info',
      isInsecure: false,
      concurrency: 0,
      ratio: 0.9,
      file: 'alertmanager.yml',
    });
  });

  it('uses flag, environment, file or default, in this order, and returns the source', () => {
    const ini = parseIni('[cluster]\npeer_timeout = 4s', 'tocsin.ini');
    const env = { TOCSIN_CLUSTER_PEER_TIMEOUT: '3s' };
    const from = (inputs: Partial<SettingInputs<typeof table>>) => {
      const { values, sources } = resolve(inputs);
      return [values.peerTimeoutMs, sources.peerTimeoutMs.from, sources.peerTimeoutMs.name];
    };
    expect(from({ args: ['--cluster.peer-timeout=2s'], env, ini })).toEqual([
      2_000,
      'flag',
      '--cluster.peer-timeout',
    ]);
    expect(from({ env, ini })).toEqual([3_000, 'environment', 'TOCSIN_CLUSTER_PEER_TIMEOUT']);
    expect(from({ ini })).toEqual([4_000, 'file', 'tocsin.ini line 2, [cluster] peer_timeout']);
    expect(from({})).toEqual([15_000, 'default', '']);
  });

  it('accepts the names of Grafana in the environment and in the file', () => {
    const ini = parseIni(
      '[unified_alerting]\nha_peers = a:9094, b:9094\nha_redis_password = """p#;w"""',
      'grafana.ini',
    );
    const { values } = resolve({
      ini,
      env: { GF_UNIFIED_ALERTING_HA_PEER_TIMEOUT: '20s', TOCSIN_UNIFIED_ALERTING_HA_LISTEN_ADDRESS: ':1' },
    });
    expect(values).toMatchObject({
      peers: ['a:9094', 'b:9094'],
      redisPassword: 'p#;w',
      peerTimeoutMs: 20_000,
      listen: ':1',
    });
  });

  it('ignores empty values under the names of Grafana, and under our names if the setting cannot be empty', () => {
    const ini = parseIni('[unified_alerting]\nha_listen_address =\nha_peer_timeout =', 'grafana.ini');
    expect(resolve({ ini, env: { GF_UNIFIED_ALERTING_HA_PEERS: '' } }).values).toEqual(resolve().values);
    expect(
      resolve({ env: { TOCSIN_CLUSTER_LISTEN_ADDRESS: '', TOCSIN_CLUSTER_PEER_TIMEOUT: '' } }).values,
    ).toMatchObject({
      listen: '',
      peerTimeoutMs: 15_000,
    });
    expect(resolve({ args: ['--cluster.listen-address='] }).values.listen).toBe('');
  });

  it('rejects different values for two names of a setting, but accepts equal ones', () => {
    const env = (ours: string, grafanas: string) => ({
      TOCSIN_CLUSTER_PEER_TIMEOUT: ours,
      GF_UNIFIED_ALERTING_HA_PEER_TIMEOUT: grafanas,
    });
    expect(errorsOf({ env: env('2s', '3s') })).toEqual([
      'TOCSIN_CLUSTER_PEER_TIMEOUT and GF_UNIFIED_ALERTING_HA_PEER_TIMEOUT are both set and differ; remove one',
    ]);
    expect(resolve({ env: env('2s', '2s') }).values.peerTimeoutMs).toBe(2_000);
  });

  it('replaces variables and file references in the environment and in the settings file', () => {
    const readFile = (path: string): string => {
      if (path !== '/run/secret') throw new Error(`no file ${path}`);
      return 'hunter2\n';
    };
    const ini = parseIni('[redis]\npassword = $__file{/run/secret}', 'x.ini');
    expect(resolve({ ini, readFile }).values.redisPassword).toBe('hunter2');
    expect(
      resolve({ env: { TOCSIN_REDIS_PASSWORD__FILE: '/run/secret' }, readFile }).values.redisPassword,
    ).toBe('hunter2');
    expect(
      resolve({ env: { TOCSIN_DATABASE_URL: 'postgres://${HOST}/x', HOST: 'db' } }).values.database,
    ).toBe('postgres://db/x');
    expect(errorsOf({ env: { TOCSIN_REDIS_PASSWORD__FILE: '/nowhere' }, readFile })).toEqual([
      'TOCSIN_REDIS_PASSWORD__FILE: $__file{/nowhere}: no file /nowhere',
    ]);
  });

  it('reports all errors together, with the name, the value and what was expected', () => {
    const errors = errorsOf({
      args: [
        '--cluster.peer=nohost',
        '--cluster.peer=ok:1',
        '--log.level=loud',
        '--web.get-concurrency=65',
        '--database.url=mysql://x/y',
        '--cluster.peer-timeuot=3s',
        '--cluster.peer-timeout=500ms',
        'stray',
      ],
      env: { TOCSIN_MEMORY_RATIO: '1.5', TOCSIN_CLUSTER_INSECURE: 'maybe' },
      ini: parseIni('[cluster]\nlisten_address = 10.0.0.1', 'tocsin.ini'),
    });
    expect(errors).toEqual([
      "unknown long flag '--cluster.peer-timeuot'; did you mean --cluster.peer-timeout?",
      'unexpected stray; expected flags only',
      'tocsin.ini line 2, [cluster] listen_address: "10.0.0.1" is not host:port, like 10.0.0.1:9094, [::1]:9094 or :9094, or empty',
      '--cluster.peer: "nohost" is not a list of at most 1000 items, each host:port',
      '--cluster.peer-timeout: "500ms" is not a duration like 15s or 1h30m from 1s to 5m',
      '--database.url: "mysql://x/y" is not a URL like postgres://host/ (postgres)',
      '--log.level: "loud" is not one of debug, info',
      'TOCSIN_CLUSTER_INSECURE: "maybe" is not true or false',
      '--web.get-concurrency: "65" is not a whole number of at most 64',
      'TOCSIN_MEMORY_RATIO: "1.5" is not a number from 0 to 1',
    ]);
  });

  it('replaces a duration below the minimum and warns, if the setting has a value for this case', () => {
    const rows = {
      interval: { type: 'duration', flag: 'interval', default: '1s', min: '1ms', belowMin: '200ms', doc: '' },
    } as const;
    const read = (text: string): unknown => {
      const { values, warnings } = resolveSettings(rows, { args: [`--interval=${text}`], env: {} });
      return [values.interval, warnings];
    };
    for (const text of ['0', '0s', '-1h', '1ns'])
      expect(read(text)).toEqual([200, [`--interval: ${text} is too short; using 200ms`]]);
    expect(read('1ms')).toEqual([1, []]);
  });

  it.each([
    ['1e1', 10],
    ['1.9', 1],
    ['-0', 0],
    ['+5', 5],
  ])('reads the whole number %s as in kingpin', (text, value) => {
    const rows = { count: { type: 'int', flag: 'count', default: 0, doc: '' } } as const;
    const { values } = resolveSettings(rows, { args: [`--count=${text}`], env: {} });
    expect(values.count).toBeCloseTo(value);
  });

  it('accepts addresses with an empty host, a name, IPv4 or IPv6 in brackets, and rejects invalid ones', () => {
    for (const good of [
      ':9093',
      ':http',
      'host.example:1',
      '10.0.0.1:0',
      '[::1]:65535',
      '[fe80::1%eth0]:9094',
    ]) {
      expect(resolve({ args: ['--cluster.peer', good] }).values.peers).toEqual([good]);
    }
    for (const bad of ['', 'host', 'host:', '::1:9094', 'host:65536', 'a b:1', 'http://x:1']) {
      expect(errorsOf({ args: [`--cluster.peer=${bad}`] })).toHaveLength(1);
    }
  });

  it('checks combinations of settings only if each of them is valid', () => {
    const check = () => ['redis and peers exclude each other'];
    expect(errorsOf({ check })).toEqual(['redis and peers exclude each other']);
    expect(errorsOf({ check, args: ['--log.level=x'] })).toHaveLength(1);
  });

  it('warns about names with typos and ignores settings of other programs', () => {
    const ini = parseIni(
      '[unified_alerting]\nenabled = true\nha_peer = x:1\n[server]\nhttp_port = 3000',
      'grafana.ini',
    );
    expect(
      resolve({ ini, env: { GF_UNIFIED_ALERTING_HA_PERS: 'x:1', TOCSIN_SOMETHING_ELSE: '1', PATH: '/bin' } })
        .warnings,
    ).toEqual([
      'GF_UNIFIED_ALERTING_HA_PERS is not a setting; did you mean GF_UNIFIED_ALERTING_HA_PEERS?',
      'grafana.ini line 3: [unified_alerting] ha_peer is not a setting; did you mean [unified_alerting] ha_peers?',
    ]);
  });

  it('never includes secrets in error messages', () => {
    const secrets = {
      pin: { type: 'int', flag: 'pin', default: 0, isSecret: true, doc: 'A number.' },
    } as const;
    expect(() => resolveSettings(secrets, { args: ['--pin=hunter2'], env: {} })).toThrow(
      '--pin: the value is not a whole number',
    );
  });

  it('rejects a required setting that is empty', () => {
    const required = {
      to: { type: 'list', flag: 'to', default: [], isRequired: true, doc: 'Targets.' },
    } as const;
    expect(() => resolveSettings(required, { args: [], env: {} })).toThrow('--to: is required');
    expect(resolveSettings(required, { args: ['--to', 'x'], env: {} }).values.to).toEqual(['x']);
  });

  it('throws InvariantError if two settings have the same name or a default is invalid', () => {
    const twice: SettingsTable = {
      a: { type: 'string', flag: 'x.y', default: '', doc: '' },
      b: { type: 'string', ini: 'x.y', default: '', doc: '' },
    };
    const wrong: SettingsTable = { a: { type: 'duration', flag: 'x', default: '5 minutes', doc: '' } };
    expect(() => resolveSettings(twice, { args: [], env: {} })).toThrow(InvariantError);
    expect(() => resolveSettings(wrong, { args: [], env: {} })).toThrow(InvariantError);
  });
});

describe('flags', () => {
  it('are parsed like in kingpin', () => {
    const { values } = resolve({
      args: [
        '--cluster.peer',
        'a:1',
        '--cluster.peer=b:2',
        '--cluster.insecure',
        '--config.file',
        'x=y.yml',
        '--enable-feature=a,b',
        '--',
      ],
    });
    expect(values).toMatchObject({
      peers: ['a:1', 'b:2'],
      isInsecure: true,
      file: 'x=y.yml',
      features: ['a', 'b'],
    });
    expect(
      resolve({ args: ['--no-cluster.insecure'], env: { TOCSIN_CLUSTER_INSECURE: 'true' } }).values
        .isInsecure,
    ).toBe(false);
    expect(resolve({ args: ['--cluster.insecure=false'] }).values.isInsecure).toBe(false);
    expect(resolve({ args: ['--web.get-concurrency=-5'] }).values.concurrency).toBe(-5);
  });

  it('can have another name, which other programs pass', () => {
    const renamed = {
      listen: {
        type: 'address',
        flag: 'web.listen-address',
        otherFlag: 'http.listen-address',
        default: ':1',
        doc: '',
      },
    } as const;
    const listenOf = (inputs: Partial<SettingInputs<typeof renamed>>): string =>
      resolveSettings(renamed, { args: [], env: {}, ...inputs }).values.listen;
    expect(listenOf({ args: ['--web.listen-address=:2'] })).toBe(':2');
    expect(listenOf({ args: ['--http.listen-address=:3'] })).toBe(':3');
    expect(() => listenOf({ args: ['--web.listen-address=:2', '--http.listen-address=:3'] })).toThrow(
      "flag 'web.listen-address' cannot be repeated",
    );
  });

  it('are reported if they are invalid', () => {
    expect(errorsOf({ args: ['--config.file=a', '--config.file=b'] })).toEqual([
      "flag 'config.file' cannot be repeated",
    ]);
    expect(errorsOf({ args: ['--config.file'] })).toEqual(["expected argument for flag '--config.file'"]);
    expect(errorsOf({ args: ['--config.file', '--log.level=info'] })).toEqual([
      "expected argument for flag '--config.file'; a value that begins with a dash must follow an =",
    ]);
    expect(errorsOf({ args: ['-x'] })).toEqual(["unknown short flag '-x'"]);
    expect(errorsOf({ args: ['--no-config.file=x'] })).toEqual(["unknown long flag '--no-config.file'"]);
    expect(errorsOf({ args: ['--cluster.pear', 'a:1'] })).toEqual([
      "unknown long flag '--cluster.pear'; did you mean --cluster.peer?",
    ]);
  });

  it('for help, version and settings file are found even if other flags are invalid', () => {
    expect(settingsRequest(table, ['--bogus', '-h'], {}).requested).toBe('help');
    expect(settingsRequest(table, ['--version'], {}).requested).toBe('version');
    expect(
      settingsRequest(table, ['--settings.file', 'a.ini'], { TOCSIN_SETTINGS_FILE: 'b.ini' }).settingsFile,
    ).toBe('a.ini');
    expect(settingsRequest(table, [], { TOCSIN_SETTINGS_FILE: 'b.ini' })).toEqual({
      requested: undefined,
      settingsFile: 'b.ini',
    });
  });
});

describe('the texts about a settings table', () => {
  const text = { program: 'alertmanager', summary: 'Sends notifications.' };

  it('show every flag with its default in the help, in lines of at most 100 characters', () => {
    const help = helpText(table, text);
    for (const { flag } of Object.values(table) as { flag?: string }[])
      if (flag !== undefined) expect(help).toContain(flag);
    expect(help).toContain(
      '\n      --log.level=info           Least severe level. One of: [debug, info] (TOCSIN_LOG_LEVEL)\n',
    );
    expect(help).toContain(
      '\n      --config.file="alertmanager.yml"\n                                 Configuration file.',
    );
    expect(help.split('\n').every((line) => line.length <= 100)).toBe(true);
    expect(help).not.toContain('redis.password');
  });

  it('list all environment variables and mark secrets in the reference', () => {
    const page = settingsReference(table, text);
    for (const spec of Object.values(table))
      for (const name of environmentNames(spec)) expect(page).toContain(`\`${name}\``);
    expect(page).toContain('Secret: never printed or logged.');
    expect(page).toContain('Time to wait between peers to send notifications.');
  });

  it('include a sample file that changes nothing, even if its comments are removed', () => {
    const sample = sampleIni(table, text);
    expect(parseIni(sample, 'sample').entries).toEqual([]);
    const { values, sources } = resolve({ ini: parseIni(sample.replaceAll(/^;/gm, ''), 'sample') });
    expect(values).toEqual(resolve().values);
    expect(sources.peerTimeoutMs.from).toBe('file');
  });
});
