/**
 * Sends messages as a WeCom app (tests/conformance/spec/integrations.md 5.8) for both Alertmanager and Grafana. Its access
 * token is valid for two hours.
 */
import { formatForm, type HttpAnswer } from '@tocsin/http-client';
import { answerFields, refused, unreadable } from '../../http/chat-answer.ts';
import type { SendJob } from '../../define-integration.ts';
import { FailedStep, requireSuccess } from '../../delivery.ts';
import { errcodeDelivery } from '../../http/errcode-answer.ts';
import { omitEmpty, type GoJson } from '../../go-json.ts';
import type { Delivery } from '../../integration.ts';
import { postJson } from '../../http/post-json.ts';
import { Targets } from '../../targets.ts';

/** WeCom refuses longer texts from apps, or cuts them. */
export const APP_TEXT_BYTES_MAX = 2048;
const TOKEN_LIFETIME_MS = 7_200_000;
/** Errors for a token that has expired or was revoked. */
const TOKEN_EXPIRED: readonly unknown[] = [42_001, 40_014];

/** The fields of a message that list recipients, and those of the answer that list who did not get it. */
const MISSED_FIELDS = {
  touser: ['invaliduser', 'unlicenseduser'],
  toparty: ['invalidparty'],
  totag: ['invalidtag'],
} as const;

type AppMessage = Readonly<Record<string, GoJson>>;

const idsIn = (list: unknown): readonly string[] =>
  typeof list === 'string' ? list.split('|').filter((id) => id !== '') : [];
/** WeCom answers with IDs in lower case. */
const addressOf = (field: string, id: string): string => `${field} ${id.toLowerCase()}`;

interface WecomApp {
  /** Ends with a slash. */
  readonly apiUrl: string;
  readonly corpId: string;
  readonly secret: string;
}

/** Rejects with AppError or FailedStep. */
export async function sendAsApp(job: SendJob, app: WecomApp, whole: AppMessage): Promise<Delivery> {
  const { credentialCache, context } = job;
  const targets = new Targets(job.request);
  const message = { ...whole };
  for (const field of Object.keys(MISSED_FIELDS)) {
    const ids = idsIn(whole[field]);
    const lacking = ids.filter((id) => targets.lacking([addressOf(field, id)]).length > 0);
    if (lacking.length < ids.length) message[field] = omitEmpty(lacking.join('|'));
  }
  const addresses = addressesOf(message);
  if (addresses.length === 0 && addressesOf(whole).length > 0) return targets.delivery(0);
  const token = await credentialCache.get(`${app.corpId} ${app.secret}`, context.clock, async () => ({
    value: await fetchToken(job, app),
    lifetimeMs: TOKEN_LIFETIME_MS,
  }));
  const url = `${app.apiUrl}message/send?${formatForm([['access_token', token]])}`;
  const answer = await postJson(job, url, message);
  const delivery = errcodeDelivery(answer, context.clock.wall());
  if (delivery.status === 'delivered') return afterAcceptance(targets, addresses, answer);
  const isTokenExpired = TOKEN_EXPIRED.includes(answerFields(answer)?.['errcode']);
  if (isTokenExpired) credentialCache.clear();
  targets.onFailed(isTokenExpired ? { ...delivery, status: 'retry' } : delivery);
  return targets.delivery(answer.status);
}

const addressesOf = (message: AppMessage): readonly string[] =>
  Object.keys(MISSED_FIELDS).flatMap((field) => idsIn(message[field]).map((id) => addressOf(field, id)));

/** WeCom reports success if anybody has got the message. */
function afterAcceptance(targets: Targets, addresses: readonly string[], answer: HttpAnswer): Delivery {
  const fields = answerFields(answer) ?? {};
  const missed = Object.entries(MISSED_FIELDS).flatMap(([field, names]) =>
    names.flatMap((name) =>
      idsIn(fields[name]).map((id) => ({ address: addressOf(field, id), text: `${name} ${id}` })),
    ),
  );
  if (missed.length === 0) return targets.delivery(answer.status);
  const failure = refused(answer, `WeCom did not deliver to ${missed.map(({ text }) => text).join(', ')}`);
  const reached = addresses.filter((address) => !missed.some((each) => each.address === address));
  // A retry cannot single out the members of a department or tag.
  if (reached.length === addresses.length)
    return { status: 'delivered', statusCode: answer.status, error: failure.error };
  for (const address of reached) targets.onReached(address);
  targets.onFailed(failure);
  return targets.delivery(answer.status);
}

async function fetchToken({ send, context }: SendJob, { apiUrl, corpId, secret }: WecomApp): Promise<string> {
  const query = formatForm([
    ['corpid', corpId],
    ['corpsecret', secret],
  ]);
  const asked = await send({
    method: 'GET',
    url: `${apiUrl}gettoken?${query}`,
    headers: {},
    body: undefined,
  });
  const answer = requireSuccess(asked, context.clock.wall());
  const fields = answerFields(answer);
  if (fields === undefined) throw new FailedStep(unreadable(answer));
  const token = fields['access_token'];
  if (typeof token === 'string' && token !== '') return token;
  throw FailedStep.of('failed', `invalid APISecret for CorpID: ${corpId}`);
}
