import { AppError } from '@tocsin/kernel';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decodeAlertMessage, encodeAlertMessage } from './alert-messages.ts';
import type { AlertMessage, AlertMessageBody } from './alert-messages.ts';

const fingerprint = fc
  .bigInt({ min: 0n, max: 2n ** 64n - 1n })
  .map((each) => each.toString(16).padStart(16, '0'));
const id = fc.maxSafeNat();
const tenant = fc.constantFrom('', 'team-ä');
const uint32 = fc.integer({ min: 0, max: 2 ** 32 - 1 });
const body: fc.Arbitrary<AlertMessageBody> = fc.oneof(
  fc.record({
    type: fc.constant('kept' as const),
    answerTo: id,
    answered: fc.nat(256),
    tenants: fc.array(
      fc.record({
        tenant,
        records: fc.array(
          fc.record({ fingerprint, digest: fc.nat(2 ** 31 - 1), isOver: fc.boolean(), leftMs: uint32 }),
        ),
      }),
    ),
  }),
  fc.record({ type: fc.constant('ask-ranges' as const), id, ranges: fc.array(fc.nat(255)) }),
  fc.record({
    type: fc.constantFrom('ask-records' as const, 'ask-copies' as const),
    id,
    tenant,
    fingerprints: fc.array(fingerprint),
  }),
  fc.record({
    type: fc.constant('copies' as const),
    answerTo: id,
    tenant,
    alerts: fc.array(fc.uint8Array()),
    answered: fc.nat(1000),
  }),
  fc.record({
    type: fc.constant('checksums' as const),
    round: id,
    sums: fc.array(uint32, { maxLength: 256 }),
  }),
  fc.record({ type: fc.constant('request' as const), id, tenant, request: fc.string({ unit: 'binary' }) }),
  fc.record({ type: fc.constant('response' as const), answerTo: id, text: fc.string({ unit: 'binary' }) }),
);
const message: fc.Arbitrary<AlertMessage> = fc.record({ time: id, body });

describe('messages about alerts', () => {
  it('reads what it has written', () => {
    fc.assert(
      fc.property(message, (one) => {
        expect(decodeAlertMessage(encodeAlertMessage(one))).toEqual(one);
      }),
    );
  });

  it('turns any bytes into a message, undefined, or an AppError', () => {
    const damaged = fc
      .tuple(message.map(encodeAlertMessage), fc.nat(), fc.nat(255))
      .map(([bytes, at, byte]) => {
        const copy = Uint8Array.from(bytes);
        copy[at % copy.length] = byte;
        return copy;
      });
    fc.assert(
      fc.property(fc.oneof(fc.uint8Array(), damaged), (any) => {
        try {
          decodeAlertMessage(any);
        } catch (thrown) {
          expect(thrown).toBeInstanceOf(AppError);
        }
      }),
      { numRuns: 2000 },
    );
  });
});
