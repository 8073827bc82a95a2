import { intakeAlert, AlertTexts, type RawAlert, type PostedAlert } from '@tocsin/alertmanager-core';
import { AppError, type HttpRequest } from '@tocsin/kernel';
import { LabelSet, instantOf, type Alert } from '@tocsin/model';
import { decodeUtf8, encodeUtf8 } from '@tocsin/wire';
import { describe, expect, it } from 'vitest';
import fc from 'fast-check';
import { AlertReader } from './alert-reader.ts';
import { Malformed } from '../http/answer.ts';
import { readAlerts } from '../http/post-body.ts';

const requestOf = (text: string): HttpRequest => ({
  method: 'POST',
  path: '/api/v2/alerts',
  query: [],
  headers: {},
  body: encodeUtf8(text),
});

const NO_ALERT: Omit<Alert, 'labels'> = {
  annotations: LabelSet.empty,
  startsAt: instantOf(0),
  endsAt: instantOf(0),
  isTimeout: false,
  updatedAt: instantOf(0),
  generatorUrl: '',
  traceparent: '',
};

/** A reader that recognises alerts that it has read before, as if a store had accepted them. */
function rememberingReader(): (json: string) => readonly RawAlert[] {
  const texts = new AlertTexts();
  const reader = new AlertReader('fallback');
  return (json) => {
    const read: readonly PostedAlert[] = reader.read(requestOf(json), '', texts);
    for (const { known } of read)
      if (known !== undefined)
        texts.keep(known, { alert: { ...NO_ALERT, labels: known.labels }, receivers: undefined });
    return read;
  };
}

/** The result of reading a body: accepted alerts and rejected ones, or the error for the whole request. */
function outcome(read: () => readonly RawAlert[]): unknown {
  try {
    return read().map((raw) => {
      try {
        const { labels, annotations, ...rest } = intakeAlert(raw, {
          now: 1_795_000_000_000,
          resolveTimeoutMs: 300_000,
          mode: 'fallback',
        });
        return {
          labels: labels.pairs,
          annotations: annotations.pairs,
          fingerprint: labels.fingerprint,
          ...rest,
        };
      } catch (error) {
        if (error instanceof AppError) return error.message;
        throw error;
      }
    });
  } catch (error) {
    if (error instanceof Malformed) return error.response.body;
    throw error;
  }
}

const odd = fc.constantFrom(
  '{',
  '}',
  '"',
  '\\',
  '\n',
  '',
  '__proto__',
  'é',
  '\u2028',
  '😀',
  ',',
  ':',
  '":',
  'labels',
  '\u0000',
);
const text = fc.oneof(fc.string({ maxLength: 6 }), odd, fc.constantFrom('a', 'alertname', 'web-1'));
const time = fc.constantFrom(
  '2026-11-22T00:00:00Z',
  '2026-11-22T00:00:00.123+02:00',
  '',
  'soon',
  '0001-01-01T00:00:00Z',
);
const alert = fc.record(
  {
    labels: fc.dictionary(text, text, { maxKeys: 3 }),
    annotations: fc.dictionary(text, text, { maxKeys: 2 }),
    startsAt: time,
    endsAt: time,
    generatorURL: fc.constantFrom('http://p/graph?g0.expr=up', '', '::::', '/x', 'a"b', '/&', '/\\u0026'),
    other: fc.constant(1),
  },
  { requiredKeys: [] },
);
// Go escapes the ampersand.
const body = fc
  .array(alert, { maxLength: 4 })
  .map((alerts) => JSON.stringify(alerts).replaceAll('&', '\\u0026'));

describe('fast reader of posted alerts', () => {
  it('returns the same result as the simple reader, for new and for known alerts', () => {
    const read = rememberingReader();
    fc.assert(
      fc.property(body, (json) => {
        const plain = outcome(() => readAlerts(json, ''));
        expect(outcome(() => read(json))).toEqual(plain);
        expect(outcome(() => read(json))).toEqual(plain);
      }),
      { numRuns: 3_000 },
    );
  });

  it('accepts nothing that the simple reader refuses, even if a body is damaged', () => {
    const read = rememberingReader();
    fc.assert(
      fc.property(
        body,
        fc.nat(),
        fc.nat(3),
        fc.constantFrom('', '}', '"', ',', ' ', ']', '{"labels":{}}', '\\'),
        (json, at, cut, put) => {
          read('[{"labels":{"a":"b"}}]');
          const place = at % (json.length + 1);
          // On the wire, half a surrogate pair becomes U+FFFD.
          const damaged = decodeUtf8(encodeUtf8(json.slice(0, place) + put + json.slice(place + cut)));
          expect(outcome(() => read(damaged))).toEqual(outcome(() => readAlerts(damaged, '')));
        },
      ),
      { numRuns: 5_000 },
    );
  });

  it('recognises the alerts of a real Prometheus, which escapes characters and has braces in texts', () => {
    const read = rememberingReader();
    const json =
      '[{"annotations":{"summary":"up{job=\\"a\\"} \\u003e 1 \\u0026 b}"},"endsAt":"2026-12-27T09:19:19.730Z","startsAt":"2026-12-27T09:19:09.730Z","generatorURL":"http://p:9090/graph?g0.expr=vector%281%29\\u0026g0.tab=1","labels":{"alertname":"A","path":"/{id}"}}]';
    const [[first], [again]] = [read(json), read(json)];
    expect(again?.labels).toBe(first?.labels);
    expect(outcome(() => read(json))).toEqual(outcome(() => readAlerts(json, '')));
  });

  it('notices changed annotations, start or source of a known alert', () => {
    const read = rememberingReader();
    const json = (n: number): string =>
      `[{"labels":{"a":"b"},"annotations":{"n":"${n}"},"startsAt":"2026-11-22T00:00:0${n}Z","endsAt":"2026-11-22T01:00:0${n}Z","generatorURL":"http://p/${n}"}]`;
    for (const n of [1, 2, 1])
      expect(outcome(() => read(json(n)))).toEqual(outcome(() => readAlerts(json(n), '')));
  });

  it('recognises an alert only if all its labels are identical', () => {
    const read = rememberingReader();
    const known = '[{"labels":{"alertname":"Down","instance":"web-1"}}]';
    read(known);
    fc.assert(
      fc.property(fc.nat(known.length - 1), fc.constantFrom('x', '0', '"', '\\', 'é'), (at, put) => {
        const other = known.slice(0, at) + put + known.slice(at + 1);
        expect(outcome(() => read(other))).toEqual(outcome(() => readAlerts(other, '')));
      }),
    );
  });
});
