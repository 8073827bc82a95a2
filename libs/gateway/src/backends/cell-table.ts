/** Reads the table of cells from an alertmanager, in the name of the gateway itself. */
import { checkedAnswer, fullPathOf, getCellTable } from '@tocsin/api';
import type { HttpRequest, HttpResponse, Identity } from '@tocsin/kernel';
import { senderTableOf, type SenderTable } from '@tocsin/model';
import { summaryOf, textOf } from '../answers.ts';

const VIEWER: Identity = {
  name: 'gateway',
  method: 'password',
  groups: [],
  grants: [{ role: 'viewer', tenants: 'all', matchers: [] }],
};

/** A backend refuses an identity that is not signed, even if it needs no login. */
export const tableRequest = (canSign: boolean): HttpRequest => ({
  method: 'GET',
  path: fullPathOf(getCellTable),
  query: [],
  headers: { host: 'localhost' },
  body: new Uint8Array(),
  ...(canSign && { identity: VIEWER }),
});

/** Throws if the answer is a refusal. */
export function tableIn(response: HttpResponse): SenderTable | undefined {
  if (response.status !== 200) throw new Error(summaryOf(response));
  return senderTableOf(checkedAnswer(getCellTable, JSON.parse(textOf(response))));
}
