/** Shows that our types of the messages agree with the .proto files: each field of either survives encoding. */
import { AppError, type MessageCodec } from '@tocsin/kernel';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { AlertmanagerService } from './gen/alertmanager.gen.ts';
import { CellService } from './gen/cells.gen.ts';
import { ReceiversService } from './gen/receivers.gen.ts';
import { rpcMethodOf } from './protobuf-services.ts';
import { SchedulerService } from './gen/scheduler.gen.ts';
import {
  AlertmanagerMethods,
  CellMethods,
  ReceiversMethods,
  SchedulerMethods,
  emptyNotifyRequest,
  type AlertBatch,
  type AlertBatchReceipt,
  type ConfigureRequest,
  type DescribeResponse,
  type Label,
  type ListRoutingResponse,
  type News,
  type NotifiedAlert,
  type NotifyOutcome,
  type NotifyRequest,
  type OutcomeRequest,
  type OutcomeResponse,
  type OutcomeStatus,
  type ReceiverData,
  type ReceiverDataValue,
  type TestRequest,
  type Timestamp,
  type WireAlert,
} from './index.ts';

const text = fc.string({ unit: 'binary' });
const int32 = fc.integer({ min: -(2 ** 31), max: 2 ** 31 - 1 });
const int64 = fc.oneof(fc.maxSafeInteger(), fc.integer());
const label: fc.Arbitrary<Label> = fc.record({ name: text, value: text });
const labels = fc.array(label, { maxLength: 5 });
const timestamp: fc.Arbitrary<Timestamp> = fc.record({
  seconds: int64,
  nanos: fc.integer({ min: 0, max: 999_999_999 }),
});
const maybeTimestamp = fc.option(timestamp, { nil: undefined });
const seconds = fc.double({ min: 0, noNaN: true });

const news: fc.Arbitrary<News> = fc.record({
  rulesHash: text,
  isEvaluating: fc.boolean(),
  isWhole: fc.boolean(),
  instances: fc.array(
    fc.record({ ruleKey: text, id: text, atMs: int64, expiresAtMs: int64, state: fc.uint8Array() }),
    { maxLength: 3 },
  ),
  groups: fc.array(
    fc.record({
      key: text,
      slotMs: int64,
      evaluatedAtMs: int64,
      evaluationSeconds: seconds,
      rules: fc.array(
        fc.record({ health: text, lastError: text, evaluationSeconds: seconds, evaluatedAtMs: int64 }),
        { maxLength: 3 },
      ),
    }),
    { maxLength: 3 },
  ),
});

const wireAlert: fc.Arbitrary<WireAlert> = fc.record({
  labels,
  annotations: labels,
  startsAt: maybeTimestamp,
  endsAt: maybeTimestamp,
  generatorUrl: text,
  traceparent: text,
});
const alertBatch: fc.Arbitrary<AlertBatch> = fc.record({
  number: int64,
  tenant: text,
  alerts: fc.array(wireAlert, { maxLength: 4 }),
  sender: text,
  sentAt: maybeTimestamp,
  isBehind: fc.boolean(),
  traceparent: text,
});
const ack: fc.Arbitrary<AlertBatchReceipt> = fc.record({
  number: int64,
  rejections: fc.array(fc.record({ index: int32, reason: text })),
});
const listRoutingResponse: fc.Arbitrary<ListRoutingResponse> = fc.record({
  receivers: fc.array(text),
  policies: fc.array(text),
  timeIntervals: fc.array(text),
  hasTenants: fc.boolean(),
});
const dataValue: fc.Arbitrary<ReceiverDataValue> = fc.oneof(
  text,
  fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
  fc.double({ noNaN: true }),
);
const receiverData: fc.Arbitrary<ReceiverData> = fc
  .array(fc.tuple(fc.oneof(text, fc.constantFrom('__proto__', 'constructor', 'toString')), dataValue), {
    maxLength: 4,
  })
  .map((pairs) => new Map(pairs));
const notifiedAlert: fc.Arbitrary<NotifiedAlert> = fc.record({
  labels,
  annotations: labels,
  startsAt: maybeTimestamp,
  endsAt: maybeTimestamp,
  generatorUrl: text,
  startOffsetMinutes: int32,
  endOffsetMinutes: int32,
});
const notifyRequest: fc.Arbitrary<NotifyRequest> = fc.record({
  notificationId: text,
  tenant: text,
  configurationHash: text,
  receiver: fc.option(fc.record({ groupName: text, integration: text, index: int32 }), { nil: undefined }),
  groupKey: text,
  groupLabels: labels,
  routeLabels: labels,
  alerts: fc.array(notifiedAlert, { maxLength: 3 }),
  reason: text,
  externalUrl: text,
  grafanaUrl: text,
  timeoutMs: int32,
  attempt: int32,
  traceparent: text,
  receiverData,
  notice: text,
  standsFor: fc.array(text, { maxLength: 3 }),
  askedAtMs: int64,
  mustBeCurrent: fc.boolean(),
  wantsMessage: fc.boolean(),
  ackUrl: fc.string(),
  omitted: fc.option(
    fc.record({ firing: int32, resolved: int32, commonLabels: labels, commonAnnotations: labels }),
    { nil: undefined },
  ),
  truncatedAlerts: int32,
  reached: fc.array(text, { maxLength: 3 }),
  round: int32,
  isRestricted: fc.boolean(),
});
const notifyOutcome: fc.Arbitrary<NotifyOutcome> = fc.record({
  notificationId: text,
  status: fc.constantFrom<OutcomeStatus>(
    'unspecified',
    'delivered',
    'retry',
    'failed',
    'configuration-unknown',
    'outdated',
  ),
  reason: text,
  error: text,
  retryAfterMs: int32,
  statusCode: int32,
  receiverData,
  attempt: int32,
  askedAtMs: int64,
  message: text,
  isStopping: fc.boolean(),
  reached: fc.array(text, { maxLength: 3 }),
});
const configureRequest: fc.Arbitrary<ConfigureRequest> = fc.record({
  tenant: text,
  configurationHash: text,
  settingsJson: text,
  integration: text,
});
const testRequest: fc.Arbitrary<TestRequest> = fc.record({
  integration: text,
  settingsJson: text,
  notification: fc.option(notifyRequest, { nil: undefined }),
});
const outcomeRequest: fc.Arbitrary<OutcomeRequest> = fc.record({
  notificationIds: fc.array(text),
  tenant: text,
});
const outcomeResponse: fc.Arbitrary<OutcomeResponse> = fc.record({
  outcomes: fc.array(notifyOutcome, { maxLength: 3 }),
});
const describeResponse: fc.Arbitrary<DescribeResponse> = fc.record({
  integrations: fc.array(text),
  version: text,
  descriptionsJson: text,
});

interface Case {
  readonly name: string;
  readonly codec: MessageCodec<unknown>;
  readonly values: fc.Arbitrary<unknown>;
}
const caseOf = <T>(name: string, codec: MessageCodec<T>, values: fc.Arbitrary<T>): Case => ({
  name,
  codec,
  values,
});
const cases = [
  caseOf('alertmanager.v1.AlertBatch', AlertmanagerMethods.streamAlerts.request, alertBatch),
  caseOf('alertmanager.v1.AlertBatchReceipt', AlertmanagerMethods.postAlerts.response, ack),
  caseOf(
    'alertmanager.v1.ListRoutingRequest',
    AlertmanagerMethods.listRouting.request,
    fc.record({ tenant: text }),
  ),
  caseOf(
    'alertmanager.v1.ListRoutingResponse',
    AlertmanagerMethods.listRouting.response,
    listRoutingResponse,
  ),
  caseOf('scheduler.v1.FollowRequest', SchedulerMethods.follow.request, fc.record({ follower: text })),
  caseOf('scheduler.v1.News', SchedulerMethods.follow.response, news),
  caseOf(
    'scheduler.v1.TenantFollowRequest',
    SchedulerMethods.followTenants.request,
    fc.record({ stream: fc.nat(), tenant: text, isEnd: fc.boolean() }),
  ),
  caseOf(
    'scheduler.v1.TenantNews',
    SchedulerMethods.followTenants.response,
    fc.record({ stream: fc.nat(), news, isEnd: fc.boolean() }),
  ),
  caseOf('receivers.v1.NotifyRequest', ReceiversMethods.notifyStream.request, notifyRequest),
  caseOf('receivers.v1.NotifyOutcome', ReceiversMethods.notify.response, notifyOutcome),
  caseOf('receivers.v1.OutcomeRequest', ReceiversMethods.outcome.request, outcomeRequest),
  caseOf('receivers.v1.OutcomeResponse', ReceiversMethods.outcome.response, outcomeResponse),
  caseOf('receivers.v1.ConfigureRequest', ReceiversMethods.configure.request, configureRequest),
  caseOf('receivers.v1.ConfigureResponse', ReceiversMethods.configure.response, fc.constant({})),
  caseOf('receivers.v1.TestRequest', ReceiversMethods.test.request, testRequest),
  caseOf('receivers.v1.DescribeRequest', ReceiversMethods.describe.request, fc.constant({})),
  caseOf('receivers.v1.DescribeResponse', ReceiversMethods.describe.response, describeResponse),
];

describe.each(cases)('the codec of $name', ({ codec, values }) => {
  it('decodes what it has encoded, with every field set', () => {
    fc.assert(
      fc.property(values, (message) => {
        expect(codec.decode(codec.encode(message))).toEqual(message);
      }),
    );
  });

  it('returns a message or throws AppError `invalid` for arbitrary bytes', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        try {
          codec.decode(bytes);
        } catch (thrown) {
          expect(thrown).toBeInstanceOf(AppError);
          expect((thrown as AppError).code).toBe('invalid');
        }
      }),
      { numRuns: 1000 },
    );
  });
});

describe('decoding', () => {
  const codec = ReceiversMethods.notify.request;

  it('sets every field of an empty message to its default', () => {
    expect(codec.decode(new Uint8Array())).toEqual(emptyNotifyRequest);
  });

  it('names the message and the position if bytes are missing', () => {
    const bytes = codec.encode({ ...emptyNotifyRequest, notificationId: 'n-1' });
    expect(() => codec.decode(bytes.subarray(0, bytes.length - 1))).toThrow(
      /^tocsin\.receivers\.v1\.NotifyRequest: byte 2: expected a length of at most 2, found 3/,
    );
  });

  it('rejects integers that are too large for a number', () => {
    // number = 2^53 + 1
    const bytes = Uint8Array.of(0x08, 0x81, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x10);
    expect(() => AlertmanagerMethods.postAlerts.response.decode(bytes)).toThrow(/within ±2\^53/);
  });

  it('cuts integers to whole numbers within the range of their field', () => {
    const message = { ...emptyNotifyRequest, timeoutMs: 2 ** 40, attempt: 1.5, askedAtMs: Number.NaN };
    expect(codec.decode(codec.encode(message))).toMatchObject({
      timeoutMs: 2 ** 31 - 1,
      attempt: 1,
      askedAtMs: 0,
    });
  });

  it('ignores unknown fields', () => {
    // Field 99 is "x".
    expect(codec.decode(Uint8Array.of(0x9a, 0x06, 1, 0x78))).toEqual(emptyNotifyRequest);
  });

  it('decodes an unknown status as unspecified', () => {
    expect(ReceiversMethods.notify.response.decode(Uint8Array.of(0x10, 77)).status).toBe('unspecified');
  });

  it('reads the names of statuses by their numbers', () => {
    expect(ReceiversMethods.notify.response.decode(Uint8Array.of(0x10, 4)).status).toBe(
      'configuration-unknown',
    );
  });
});

describe('the hand-written decoder of alert batches', () => {
  const generic = rpcMethodOf<AlertBatch, unknown>(AlertmanagerService.method.postAlerts).request;
  const { request } = AlertmanagerMethods.streamAlerts;

  it('reads the same fields as the generic decoder, and skips unknown ones', () => {
    fc.assert(
      fc.property(alertBatch, (batch) => {
        const bytes = Buffer.concat([Uint8Array.of(0x9a, 0x06, 1, 0x78), generic.encode(batch)]);
        expect(request.decode(bytes)).toStrictEqual(generic.decode(bytes));
      }),
    );
  });

  it('replaces bytes that are not UTF-8', () => {
    expect(request.decode(Buffer.from('1201ff', 'hex')).tenant).toBe('\ufffd');
  });

  it.each([
    ['1a020a03616263', 'expected a length of at most 0, found 3'],
    ['3202088001', 'expected the rest of a field'],
    ['088180808080808010', 'within ±2^53'],
    ['0000', 'expected a field number'],
    ['7b'.repeat(100_000), 'maximum recursion depth'],
  ])('refuses damaged batch %#', (hex, message) => {
    expect(() => request.decode(Buffer.from(hex, 'hex'))).toThrow(message);
  });
});

describe('batches', () => {
  const { request, response } = ReceiversMethods.notifyStream.batched;

  it('can be concatenated', () => {
    fc.assert(
      fc.property(fc.array(notifyRequest, { maxLength: 3 }), (messages) => {
        const parts = messages.map((message) => request.encode([message]));
        expect(request.decode(Buffer.concat(parts))).toEqual(messages);
      }),
    );
  });

  it('carry outcomes', () => {
    fc.assert(
      fc.property(fc.array(notifyOutcome, { maxLength: 3 }), (outcomes) => {
        expect(response.decode(response.encode(outcomes))).toEqual(outcomes);
      }),
    );
  });
});

it.each([
  [AlertmanagerService.typeName, AlertmanagerService, AlertmanagerMethods],
  [CellService.typeName, CellService, CellMethods],
  [ReceiversService.typeName, ReceiversService, ReceiversMethods],
  [SchedulerService.typeName, SchedulerService, SchedulerMethods],
])('lists every method of %s with its path', (typeName, service, methods) => {
  const ours = Object.entries(methods as Record<string, { path: string }>).map(([name, { path }]) => [
    name,
    path,
  ]);
  const theirs = service.methods.map(({ localName, name }) => [localName, `/${typeName}/${name}`]);
  expect(Object.fromEntries(ours)).toEqual(Object.fromEntries(theirs));
});
