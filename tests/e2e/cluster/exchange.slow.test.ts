/** Alerts that senders bring to one replica only, between real processes. */
import { randomBytes } from 'node:crypto';
import { expect, it } from 'vitest';
import { untilFiring, firing } from '../support/alerts.ts';
import { replicaAt, startCluster, type Replica } from '../support/cluster.ts';
import { stageOfTest, until, type Stage } from '../support/processes.ts';
import { startSink } from '../support/sink.ts';

const PASSWORD = 's3cret';
const PASSWORD_HASH = '$2b$04$JRxZ2D6k6VXfrSucnXXZXujCqJkIuHgba7mwoTMpWqn2iKvMQkKQ6';
const headers = {
  Authorization: `Basic ${Buffer.from(`tocsin:${PASSWORD}`).toString('base64')}`,
  'Content-Type': 'application/json',
};

const withLogin = (stage: Stage): string =>
  `--web.config.file=${stage.file('web.yml', `basic_auth_users: {tocsin: ${PASSWORD_HASH}}\n`)}`;
const encrypted = (stage: Stage): string =>
  `--cluster.secret-file=${stage.file('cluster.secret', `${randomBytes(32).toString('base64')}\n`)}`;

async function get<T>({ url }: Replica, path: string): Promise<T> {
  const answer = await fetch(`${url}/api/v2/${path}`, { headers });
  if (!answer.ok) throw new Error(await answer.text());
  return (await answer.json()) as T;
}

interface Report {
  readonly status: string;
  readonly members: readonly { readonly isTocsin: boolean }[];
  readonly findings: readonly { readonly check: string }[];
}

it.for([
  { what: 'exchange alerts when everybody may use the API', settings: [], isExchanged: true },
  {
    what: 'exchange alerts when the API has a login and the gossip is encrypted',
    settings: [withLogin, encrypted],
    isExchanged: true,
  },
  {
    what: 'keep alerts to themselves, and say so, when the API has a login and strangers hear the gossip',
    settings: [withLogin],
    isExchanged: false,
  },
])('replicas $what', async ({ settings, isExchanged }, context) => {
  const stage = stageOfTest(context);
  const sink = await startSink(stage);
  const flags = settings.map((setting) => setting(stage));
  const replicas = await startCluster(stage, 2, sink.url, flags);
  const [first, last] = [replicaAt(replicas, 0), replicaAt(replicas, 1)];
  const report = (): Promise<Report> => get(first, 'tocsin/cluster');
  await until('the replicas have met', async () => {
    const { status, members } = await report();
    return status === 'ready' && members.filter(({ isTocsin }) => isTocsin).length === 2 ? true : undefined;
  });
  const posted = await fetch(`${last.url}/api/v2/alerts`, {
    method: 'POST',
    headers,
    body: JSON.stringify([firing('OnlyOne')]),
  });
  expect(posted.status).toBe(200);
  const count = async (): Promise<number> => (await get<readonly unknown[]>(first, 'alerts')).length;
  if (isExchanged) await until('the other replica has the alert', async () => (await count()) || undefined);
  // The notification takes longer than an exchange, because it waits for group_wait and for its turn.
  else await untilFiring(sink, ['OnlyOne']);
  expect(await count()).toBe(isExchanged ? 1 : 0);
  const checks = (await report()).findings.map(({ check }) => check);
  expect(checks.includes('alert-exchange')).toBe(!isExchanged);
});
