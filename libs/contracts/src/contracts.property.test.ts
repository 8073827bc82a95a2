/**
 * Proves that our codecs agree with the .proto files. Random messages are encoded by our codec and decoded by
 * protobufjs, which reads the .proto files at run time, and the other way round.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { AppError, type MessageCodec } from '@tocsin/kernel';
import * as fc from 'fast-check';
import protobuf from 'protobufjs';
import { describe, expect, it } from 'vitest';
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

const protoDir = join(import.meta.dirname, '../../../proto');
const root = new protobuf.Root();
root.resolvePath = (_origin, target) => (target.startsWith('/') ? target : join(protoDir, target));
root.loadSync(
  readdirSync(join(protoDir, 'tocsin'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.proto'))
    .map((name) => join(protoDir, 'tocsin', name)),
);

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
  waitedMs: int64,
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
  // protobufjs keeps only 53 bits here. Another test covers all 64.
  int64.map(BigInt),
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

/** Converts a message to the form that protobufjs expects. */
function reflectionForm(value: unknown): unknown {
  if (value instanceof Map)
    return Object.fromEntries([...value].map(([key, each]) => [key, dataValueForm(each)]));
  if (value instanceof Uint8Array) return value;
  if (Array.isArray(value)) return value.map(reflectionForm);
  if (typeof value !== 'object' || value === null) return value === 'configuration-unknown' ? 4 : value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, each]) => each !== undefined)
      .map(([key, each]) => [key, key === 'status' ? STATUS.indexOf(String(each)) : reflectionForm(each)]),
  );
}
function dataValueForm(value: ReceiverDataValue): unknown {
  if (typeof value === 'string') return { strVal: value };
  if (typeof value === 'number') return { doubleVal: value };
  const halves = { low: Number(BigInt.asIntN(32, value)), high: Number(BigInt.asIntN(32, value >> 32n)) };
  return { intVal: { ...halves, unsigned: false } };
}
const ALL_FIELDS = { longs: Number, bytes: Array, defaults: true };
const STATUS = ['unspecified', 'delivered', 'retry', 'failed', 'configuration-unknown', 'outdated'];

describe.each(cases)('the codec of $name', ({ name, codec, values }) => {
  const type = root.lookupType(`tocsin.${name}`);

  it('decodes what it has encoded, with every field set', () => {
    fc.assert(
      fc.property(values, (message) => {
        const back = codec.decode(codec.encode(message));
        expect(back).toEqual(message);
        expect(new Set(Object.keys(back as object))).toEqual(
          new Set(type.fieldsArray.map((field) => field.name)),
        );
      }),
    );
  });

  it('writes messages that protobufjs can decode', () => {
    fc.assert(
      fc.property(values, (message) => {
        const decoded = type.decode(codec.encode(message));
        expect(type.toObject(decoded, ALL_FIELDS)).toEqual(
          type.toObject(type.fromObject(reflectionForm(message) as object), ALL_FIELDS),
        );
      }),
    );
  });

  it('decodes messages of protobufjs, with or without default values', () => {
    fc.assert(
      fc.property(values, (message) => {
        const bytes = type.encode(type.fromObject(reflectionForm(message) as object)).finish();
        expect(codec.decode(bytes)).toEqual(message);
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

  it('keeps all 64 bits of integers in receiver data', () => {
    fc.assert(
      fc.property(fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }), (value) => {
        const message = { ...emptyNotifyRequest, receiverData: new Map([['n', value]]) };
        expect(codec.decode(codec.encode(message)).receiverData.get('n')).toBe(value);
      }),
    );
  });

  it('decodes texts with lengths at which the length prefix needs another byte', () => {
    for (const unit of ['x', 'é', '€', '😀']) {
      for (const length of [0, 1, 42, 43, 44, 63, 64, 127, 128, 129, 16_383, 16_384]) {
        const groupKey = unit.repeat(length);
        expect(codec.decode(codec.encode({ ...emptyNotifyRequest, groupKey })).groupKey).toBe(groupKey);
      }
    }
  });

  it('decodes a message that is larger than the reused buffer', () => {
    const groupKey = 'x'.repeat(3_000_000);
    expect(codec.decode(codec.encode({ ...emptyNotifyRequest, groupKey })).groupKey).toBe(groupKey);
    expect(codec.decode(codec.encode(emptyNotifyRequest))).toEqual(emptyNotifyRequest);
  });

  it('ignores fields that only a newer release knows', () => {
    const newer = new protobuf.Type('NotifyOutcome').add(new protobuf.Field('novelty', 99, 'string'));
    new protobuf.Root().add(newer);
    const outcome = ReceiversMethods.notify.response.decode(newer.encode({ novelty: 'x' }).finish());
    expect(outcome.status).toBe('unspecified');
  });

  it('decodes an unknown status as unspecified', () => {
    const type = root.lookupType('tocsin.receivers.v1.NotifyOutcome');
    expect(ReceiversMethods.notify.response.decode(type.encode({ status: 77 }).finish()).status).toBe(
      'unspecified',
    );
  });
});

describe('batches', () => {
  const { request, response } = ReceiversMethods.notifyBatches;

  it('can be concatenated', () => {
    fc.assert(
      fc.property(fc.array(notifyRequest, { maxLength: 3 }), (messages) => {
        const parts = messages.map((message) => request.encode([message]));
        expect(request.decode(Buffer.concat(parts))).toEqual(messages);
      }),
    );
  });

  it('have the same encoding of outcomes as in protobufjs', () => {
    const type = root.lookupType('tocsin.receivers.v1.NotifyOutcomeBatch');
    fc.assert(
      fc.property(fc.array(notifyOutcome, { maxLength: 3 }), (outcomes) => {
        const bytes = type.encode(type.fromObject({ outcomes: reflectionForm(outcomes) })).finish();
        expect(response.decode(bytes)).toEqual(outcomes);
        expect(response.decode(response.encode(outcomes))).toEqual(outcomes);
      }),
    );
  });
});

const paths = (service: string): string[] =>
  root
    .lookupService(service)
    .methodsArray.map((method) => `/${service}/${method.name} ${method.requestStream ? 'bidi' : 'unary'}`)
    .sort();
const ours = (methods: object): string[] =>
  Object.values(methods as Record<string, { path: string; kind: string }>)
    .map((method) => `${method.path} ${method.kind}`)
    .sort();

describe('service definitions', () => {
  it('contain every method of the .proto files, with its path and kind', () => {
    expect(ours(AlertmanagerMethods)).toEqual(paths('tocsin.alertmanager.v1.AlertmanagerService'));
    expect(ours(CellMethods)).toEqual(paths('tocsin.alertmanager.v1.CellService'));
    expect(ours(ReceiversMethods)).toEqual(paths('tocsin.receivers.v1.ReceiversService'));
    expect(ours(SchedulerMethods)).toEqual(paths('tocsin.scheduler.v1.SchedulerService'));
  });
});
