import { AppError } from '@tocsin/kernel';
import { LabelSet, addMs, instantOf, type Alert } from '@tocsin/model';
import { encodeUtf8 } from '@tocsin/wire';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decodeCopy, encodeCopy } from './alert-copy.ts';

const NOW = 1_795_300_000_000;
const alert: Alert = {
  labels: LabelSet.fromObject({ alertname: 'DiskFull', instance: 'host-1' }),
  annotations: LabelSet.fromObject({ summary: 'ä "quoted" text' }),
  startsAt: { seconds: 1_795_299_000, nanos: 123_456_789, offsetMinutes: 60 },
  endsAt: addMs(instantOf(NOW), 60_000),
  isTimeout: false,
  updatedAt: addMs(instantOf(NOW), -2_000),
  generatorUrl: 'http://prometheus/graph',
  traceparent: '',
};

describe('a copy of an alert', () => {
  it('lasts as long after its arrival as when it was sent, whatever the clocks', () => {
    const ahead = 3_600_000;
    const bytes = encodeCopy({ alert, changedAt: 7, resendMs: 60_000 }, NOW);
    const copy = decodeCopy(bytes, NOW + ahead, 'fallback');
    expect(copy).toMatchObject({ changedAt: 7, resendMs: 60_000 });
    expect(copy.alert.endsAt).toEqual(addMs(alert.endsAt, ahead));
    expect(copy.alert.updatedAt).toEqual(addMs(alert.updatedAt, ahead));
    expect(copy.alert.startsAt).toEqual(alert.startsAt);
    expect(copy.alert.labels.equals(alert.labels)).toBe(true);
    expect(copy.alert.annotations.equals(alert.annotations)).toBe(true);
  });

  it('turns any bytes into an alert or an AppError', () => {
    const valid = JSON.parse(
      new TextDecoder().decode(encodeCopy({ alert, changedAt: 7, resendMs: 0 }, NOW)),
    ) as Record<string, unknown>;
    const damaged = fc
      .tuple(fc.constantFrom(...Object.keys(valid)), fc.jsonValue())
      .map(([field, value]) => encodeUtf8(JSON.stringify({ ...valid, [field]: value })));
    fc.assert(
      fc.property(fc.oneof(fc.uint8Array(), damaged), (bytes) => {
        try {
          decodeCopy(bytes, NOW, 'fallback');
        } catch (thrown) {
          expect(thrown).toBeInstanceOf(AppError);
        }
      }),
      { numRuns: 2_000 },
    );
  });
});
