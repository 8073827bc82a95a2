import { AppError, type OutboundHttp } from '@tocsin/kernel';
import { build } from '@tocsin/runtime';
import { encodeUtf8 } from '@tocsin/wire';
import { describe, expect, it } from 'vitest';
import { HttpAlertmanagerClient, listOf, type AlertmanagerClient } from './alertmanager-client.ts';
import { CommandFailure, type Connection } from './command.ts';

type Sent = Parameters<OutboundHttp['send']>[0];

interface Given {
  readonly url?: string;
  readonly files?: Readonly<Record<string, string>>;
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly connection?: Partial<Connection>;
}

function open({
  url = 'http://h:9093/prefix/',
  files = {},
  status = 200,
  headers = {},
  body = '[]',
  connection = {},
}: Given): {
  readonly client: AlertmanagerClient;
  readonly sent: Sent[];
  readonly warnings: string[];
} {
  const [sent, warnings]: [Sent[], string[]] = [[], []];
  const client = new HttpAlertmanagerClient(
    url,
    { timeoutMs: 5_000, httpConfigFile: '', tenant: '', isCheckingVersion: false, ...connection },
    {
      http: {
        send: (request) => {
          sent.push(request);
          return Promise.resolve({ status, headers, body: encodeUtf8(body) });
        },
      },
      clock: { wall: () => 0, mono: () => 0 },
      readText: (path) => {
        const text = files[path];
        return text === undefined
          ? Promise.reject(new AppError('not-found', `${path}: no such file`))
          : Promise.resolve(text);
      },
      environment: () => undefined,
      warn: (line) => warnings.push(line),
    },
  );
  return { client, sent, warnings };
}

const failure = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => 'no failure',
    (error: unknown) => error,
  );

describe('the client', () => {
  it.each([
    [
      'tocsin-missing-replicas',
      'Warning: these replicas did not answer, so the result may be incomplete: am-2',
    ],
    ['tocsin-not-applied', 'Warning: these replicas have not confirmed the change: am-2'],
  ])('warns if an answer has the header %s', async (header, warning) => {
    const { client, warnings } = open({ headers: { [header]: 'am-2' } });
    await client.get('tocsin/deadletters');
    expect(warnings).toEqual([warning]);
  });

  it('keeps the path of the URL, and sends user and password only as basic authentication', async () => {
    const { client, sent } = open({ url: 'http://bob:s%33cret@h:9093/prefix/' });
    expect(await client.get('alerts?a=b')).toEqual([]);
    expect(sent[0]).toMatchObject({
      method: 'GET',
      url: 'http://h:9093/prefix/api/v2/alerts?a=b',
      headers: { Accept: 'application/json', Authorization: 'Basic Ym9iOnMzY3JldA==' },
    });
  });

  it('reads credentials, TLS and headers from the http_config file, relative to its folder', async () => {
    const { client, sent } = open({
      url: 'https://h',
      files: {
        '/c/http.yml':
          'authorization: {credentials_file: token}\ntls_config: {ca_file: ca.pem, server_name: am}\n',
        '/c/token': 'secret\n',
        '/c/ca.pem': 'PEM',
      },
      connection: { httpConfigFile: '/c/http.yml' },
    });
    await client.get('alerts');
    expect(sent[0]).toMatchObject({
      headers: { Authorization: 'Bearer secret' },
      connection: { tls: { caPem: 'PEM', serverName: 'am' } },
    });
  });

  it('sends the header with the tenant', async () => {
    const [some, none] = [open({ connection: { tenant: 'team-a' } }), open({})];
    await Promise.all([some.client.get('alerts'), none.client.get('alerts')]);
    expect(some.sent[0]?.headers).toMatchObject({ 'X-Scope-OrgID': 'team-a' });
    expect(none.sent[0]?.headers).not.toHaveProperty('X-Scope-OrgID');
  });

  it.each([
    ['basic_auth: {usrname: x}\n', 'usrname'],
    ['basic_auth: {username: x}\nauthorization: {credentials: y}\n', 'at most one of'],
    ['[', 'line 1'],
  ])('refuses the http_config %j by file and field', async (text, why) => {
    const { client, sent } = open({ files: { 'f.yml': text }, connection: { httpConfigFile: 'f.yml' } });
    const error = await failure(client.get('alerts'));
    expect(error).toBeInstanceOf(CommandFailure);
    expect(String(error)).toContain('--http.config.file f.yml: ');
    expect(String(error)).toContain(why);
    expect(sent).toEqual([]);
  });

  it.each([
    [400, '"bad matcher"', 'invalid', '400 bad matcher'],
    [422, '{"code":602,"message":"must be of type uuid"}', 'invalid', '422 must be of type uuid'],
    [404, '', 'not-found', '404'],
    [502, '<html>gateway</html>', 'unavailable', '502 <html>gateway</html>'],
  ])(
    'says with %i what the server said, without the password of the URL',
    async (status, body, code, words) => {
      const { client } = open({ url: 'http://bob:hunter2@h', status, body });
      const error = await failure(client.post('silences', {}));
      expect(error).toMatchObject({
        code,
        message: `POST http://h/api/v2/silences: ${words}`,
        facts: { isAnswer: true },
      });
    },
  );

  it('reports an answer that is not from an alertmanager', async () => {
    expect(String(await failure(open({ body: '<html>' }).client.get('alerts')))).toContain(
      'is this the URL of an alertmanager?',
    );
    expect(() => listOf({}, 'alerts')).toThrow('expected a list of alerts');
    expect(() => open({ url: 'localhost:9093' })).toThrow('--url localhost:9093: expected a URL like');
  });

  it('warns only about other versions of Tocsin', async () => {
    const said = async (theirs: string): Promise<readonly string[]> => {
      const { client, warnings, sent } = open({
        body: JSON.stringify({ versionInfo: { version: theirs } }),
        connection: { isCheckingVersion: true },
      });
      await client.get('alerts');
      await client.get('alerts');
      expect(sent).toHaveLength(3);
      return warnings;
    };
    expect(await said(`0.34.0-tocsin.${build.version}`)).toEqual([]);
    expect(await said('0.25.0')).toEqual([]);
    expect(await said('0.34.0-tocsin.9.9.9')).toEqual([
      `Warning: tocsin is version ${build.version}, the server is version 9.9.9`,
    ]);
  });
});

it('sends the token of --token-file, and names that flag when a login is missing', async () => {
  const { client, sent } = open({ files: { token: 'tocsin_abc\n' }, connection: { tokenFile: 'token' } });
  await client.get('alerts');
  expect(Object.values(sent[0]?.headers ?? {})).toContain('Bearer tocsin_abc');
  await expect(open({ status: 401 }).client.get('alerts')).rejects.toThrow('--token-file');
});
