import { ReceiversMethods, type ConfigureRequest, type NotifyOutcome } from '@tocsin/contracts';
import type { NotifyRequest } from '@tocsin/contracts';
import { AppError, loopback, unary, type DialRpc, type HttpTls } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import { FakeHttp, HandClock, requestWith } from '../../testing/fixtures.ts';
import type { Delivery } from '../../integration.ts';
import { grpc } from './grpc.ts';

const SETTINGS = { address: 'pager:9797', settings: { api_key: 'hunter2', team: 'blue' } };

/** A gRPC service of a user with configurable answers. */
function world(settings: object, answer: (request: NotifyRequest) => Partial<NotifyOutcome>) {
  const asked: NotifyRequest[] = [];
  const configured: ConfigureRequest[] = [];
  const dialled: [string, HttpTls | undefined][] = [];
  const link = loopback([
    unary(ReceiversMethods.notify, (request) => {
      asked.push(request);
      return { ...ANSWER, ...answer(request) };
    }),
    unary(ReceiversMethods.configure, (request) => (configured.push(request), {})),
  ]);
  const dialRpc: DialRpc = (target, tls) => (dialled.push([target, tls]), link);
  const integration = grpc.read(JSON.stringify(settings), {});
  const clock = new HandClock();
  const context = { clock, http: new FakeHttp(), dialRpc, deadline: clock.mono() + 5_000, traceparent: 't' };
  const readSecret = () => Promise.reject(new AppError('not-found', 'no such file'));
  const notify = (): Promise<Delivery> => integration.notify(requestWith(), { ...context, readSecret });
  return { notify, asked, configured, dialled };
}

const ANSWER: NotifyOutcome = {
  notificationId: '',
  status: 'delivered',
  reason: '',
  error: '',
  retryAfterMs: 0,
  statusCode: 0,
  receiverData: new Map(),
  attempt: 1,
};

describe('a gRPC service of the user', () => {
  it('gets the notification with the remaining time, and the settings if it does not know them', async () => {
    const known = new Set<string>();
    const { asked, configured, dialled, notify } = world(SETTINGS, ({ configurationHash }) => {
      const status = known.has(configurationHash) ? 'delivered' : 'configuration-unknown';
      known.add(configurationHash);
      return { status, receiverData: new Map([['thread', '7']]) };
    });
    expect(await notify()).toEqual({
      status: 'delivered',
      statusCode: 0,
      receiverData: new Map([['thread', '7']]),
    });
    await notify();
    expect(asked).toHaveLength(3);
    expect(asked[0]).toMatchObject({ notificationId: 'n-1', timeoutMs: 5_000, traceparent: 't' });
    expect(configured.map(({ settingsJson }) => settingsJson)).toEqual([
      '{"api_key":"hunter2","team":"blue"}',
    ]);
    expect(configured[0]?.configurationHash).toBe(asked[0]?.configurationHash);
    expect(dialled[0]).toEqual(['pager:9797', undefined]);
  });

  it.each([
    [{ status: 'failed', reason: 'clientError', error: 'no such team' }, 'failed', 'clientError'],
    [{ status: 'retry', reason: 'made up', retryAfterMs: 1e12 }, 'retry', 'other'],
    [{ status: 'unspecified' }, 'retry', 'other'],
    [{ status: 'configuration-unknown' }, 'retry', 'other'],
  ] as const)('answers %j', async (answer, status, reason) => {
    expect(await world(SETTINGS, () => answer).notify()).toMatchObject({ status, reason });
  });

  it.each([
    ['unavailable', 'retry', 'other'],
    ['internal', 'retry', 'serverError'],
    ['limit', 'retry', 'rateLimited'],
    ['permission', 'failed', 'authError'],
    ['not-found', 'failed', 'other'],
  ] as const)('fails with %s, which means %s, %s', async (code, status, reason) => {
    const { notify } = world(SETTINGS, () => {
      throw new AppError(code, 'bad key hunter2');
    });
    expect(await notify()).toMatchObject({ status, reason, error: 'bad key <redacted>' });
  });

  it('is called with TLS if there is a tls_config', async () => {
    const tls_config = { ca: 'CA', insecure_skip_verify: false };
    const { dialled, notify } = world({ ...SETTINGS, tls_config }, () => ({}));
    await notify();
    expect(dialled[0]?.[1]).toEqual({ caPem: 'CA' });
    const plain = world({ ...SETTINGS, tls_config: {} }, () => ({}));
    await plain.notify();
    expect(plain.dialled[0]?.[1]).toEqual({});
  });

  it.each(['http://pager:9797', 'pager', ''])('cannot have the address %j', (address) => {
    expect(() => grpc.read(JSON.stringify({ address }), {})).toThrow('address');
  });
});
