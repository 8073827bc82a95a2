/** Sends requests of different callers to an alertmanager in virtual time. */
import { AuditTrail, type AppendOnlyStore, type HttpResponse, type Identity } from '@tocsin/kernel';
import { encodeUtf8 } from '@tocsin/wire';
import { pairOf, textOf, type TestAlertmanager } from './test-alertmanager.ts';

/** `line` is like `GET /api/v2/alerts?filter=a=b`. */
export type Ask = (
  identity: Identity,
  line: string,
  body?: unknown,
  headers?: Readonly<Record<string, string>>,
) => Promise<HttpResponse & { readonly text: string }>;

/** Event streams are not read, so their `text` is empty. */
export function callersOf(alertmanager: TestAlertmanager, store?: AppendOnlyStore<'audit'>): Ask {
  const { clock, logger, random, timers } = alertmanager.service.parts;
  const trail = new AuditTrail({ replica: 'alertmanager-1', store, clock, logger, random, timers });
  const ask: Ask = async (identity, line, body, headers) => {
    const [method = '', path = '', search = ''] = line.split(/[ ?]/);
    const response = await alertmanager.service.http({
      method,
      path,
      query: search === '' ? [] : search.split('&').map(pairOf),
      headers: { 'content-type': 'application/json', ...headers },
      body: encodeUtf8(body === undefined ? '' : JSON.stringify(body)),
      address: '10.0.0.1',
      identity,
      trail,
    });
    return {
      ...response,
      text: response.headers['Content-Type'] === 'text/event-stream' ? '' : await textOf(response),
    };
  };
  return (...given) => alertmanager.settled(ask(...given));
}
