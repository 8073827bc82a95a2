import { endServers, has, startNats, type RunningServer } from '@tocsin/transport/testing';
import { jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { jetStreamPublisher, type JetStreamPublisher } from './jetstream.ts';

describe.skipIf(!has('nats-server'))('a stream of JetStream', () => {
  let server: RunningServer;
  let publisher: JetStreamPublisher;
  const url = (): string => `nats://ops:pass%20word@127.0.0.1:${server.port}`;
  const publish = (id: string, subject = 'tocsin.events.notification'): Promise<void> =>
    publisher.publish({ subject, id, text: `{"id":"${id}"}`, timeoutMs: 5_000 });

  beforeAll(async () => {
    server = await startNats(['-js', '-sd', 'js', '--user', 'ops', '--pass', 'pass word']);
    publisher = jetStreamPublisher({ servers: [url()], credentials: () => Promise.resolve('') });
  });
  afterAll(async () => {
    await publisher.close();
    await endServers();
  });

  it('is named in the error if it does not exist', async () => {
    await expect(publish('a')).rejects.toMatchObject({
      code: 'precondition',
      message: expect.stringContaining('nats stream add') as string,
    });
  });

  it('stores each message once, also if it is sent again', async () => {
    const connection = await connect({
      servers: `127.0.0.1:${server.port}`,
      user: 'ops',
      pass: 'pass word',
    });
    const manager = await jetstreamManager(connection);
    await manager.streams.add({ name: 'EVENTS', subjects: ['tocsin.events.>'] });
    for (const id of ['a', 'b', 'a']) await publish(id);
    expect((await manager.streams.info('EVENTS')).state.messages).toBe(2);
    const last = await manager.streams.getMessage('EVENTS', { last_by_subj: 'tocsin.events.notification' });
    expect(last?.string()).toBe('{"id":"b"}');
    await connection.close();
  });

  it('is tried again later if the server cannot be reached', async () => {
    const nowhere = jetStreamPublisher({
      servers: ['nats://127.0.0.1:1'],
      credentials: () => Promise.resolve(''),
    });
    const message = { subject: 'x', id: 'x', text: '', timeoutMs: 500 };
    await expect(nowhere.publish(message)).rejects.toMatchObject({ isRetryable: true });
    await nowhere.close();
  });
});
