/**
 * Goal: anybody who reaches the HTTP ports over a network cannot change rules, run queries or have messages sent,
 * unless the operator wants it.
 * Method: real processes that listen on every address.
 */
import { expect, it } from 'vitest';
import { HOST, freePort, stageOfTest, type Stage } from '../support/processes.ts';

/** On every address of the machine; gives the port. */
async function start(
  stage: Stage,
  app: 'alertmanager' | 'scheduler',
  more: readonly string[] = [],
): Promise<number> {
  const port = await freePort();
  const name = `${app}-${port}`;
  const own =
    app === 'scheduler'
      ? [
          `--web.listen-address=:${port}`,
          `--datasource.file=${stage.file('sources.yml', 'datasources: [{name: made-up, type: testdata}]\n')}`,
        ]
      : [
          `--web.listen-address=:${port}`,
          '--cluster.listen-address=',
          `--config.file=${stage.file('am.yml', 'route: {receiver: a}\nreceivers: [{name: a}]\n')}`,
        ];
  await stage.app(name, app, [`--storage.path=${stage.dir}/${name}`, ...own, ...more]);
  return port;
}

async function post(port: number, path: string, body: unknown): Promise<readonly [number, string]> {
  const answer = await fetch(`http://${HOST}:${port}${path}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  });
  return [answer.status, await answer.text()];
}

const refused = (flag: string): unknown => [403, expect.stringContaining(flag)];

it('a scheduler on a network address accepts changes and tests of rules only with a login or --web.enable-rule-api', async (context) => {
  const stage = stageOfTest(context);
  const rule = { alert: 'Hot', expr: 'up' };
  const [closed, open] = await Promise.all([
    start(stage, 'scheduler'),
    start(stage, 'scheduler', ['--web.enable-rule-api']),
  ]);
  for (const path of ['/api/v1/rule/test/prometheus', '/prometheus/config/v1/rules/a', '/-/reload'])
    expect(await post(closed, path, rule)).toEqual(refused('--web.enable-rule-api'));
  expect((await fetch(`http://${HOST}:${closed}/api/v1/rules`)).status).toBe(200);
  expect((await post(open, '/-/reload', {}))[0]).toBe(200);
});

it('an alertmanager on a network address accepts alerts from anyone, but sends test messages only with a login', async (context) => {
  const stage = stageOfTest(context);
  const [closed, open] = await Promise.all([
    start(stage, 'alertmanager', ['--config.owner=api']),
    start(stage, 'alertmanager', ['--web.enable-admin-api']),
  ]);
  const test = { receiver: 'a' };
  expect(await post(closed, '/api/v2/tocsin/receivers/test', test)).toEqual(
    refused('--web.enable-admin-api'),
  );
  expect(await post(open, '/api/v2/tocsin/receivers/test', test)).not.toEqual(refused(''));
  expect((await post(closed, '/api/v2/alerts', [{ labels: { alertname: 'A' } }]))[0]).toBe(200);
});
