import { expect, it } from 'vitest';
import type { Failure } from '../../integration.ts';
import {
  bodiesOf,
  exchangeWith,
  notifyBy,
  requestWith,
  type Answer,
  type Notified,
  type Sent,
} from '../../testing/fixtures.ts';
import { wechat } from './wechat.ts';

const SETTINGS = {
  api_secret: 'app-secret',
  corp_id: 'corp',
  agent_id: '7',
  to_user: '@all',
  // Left over from a template in the configuration.
  message_type: '',
};
const json = (body: object): Answer => ({ status: 200, body: JSON.stringify(body) });

/** Simulates WeCom: it issues tokens and gives the answers in this order. */
function notify(settings: object, answers: readonly object[] = []): Notified {
  const notified = notifyBy(wechat, settings);
  const left = [...answers];
  let tokens = 0;
  notified.http.answer = ({ url }: Sent) =>
    json(
      url.includes('gettoken')
        ? { errcode: 0, access_token: `t${++tokens}` }
        : (left.shift() ?? { errcode: 0 }),
    );
  return notified;
}
const callsOf = ({ http }: Notified): readonly string[] =>
  http.sent.map(({ url }) => url.replace('https://qyapi.weixin.qq.com/cgi-bin/', ''));

it('reuses a token until WeCom rejects it', async () => {
  const notified = notify(SETTINGS, [{ errcode: 0 }, { errcode: 42001, errmsg: 'access_token expired' }]);
  expect((await notified.outcome).status).toBe('delivered');
  expect(await notified.again()).toMatchObject({ status: 'retry' });
  expect((await notified.again()).status).toBe('delivered');
  notified.clock.now += 7_200_000;
  await notified.again();
  const token = 'gettoken?corpid=corp&corpsecret=app-secret';
  const [first, second, third] = ['t1', 't2', 't3'].map((name) => `message/send?access_token=${name}`);
  expect(callsOf(notified)).toEqual([token, first, first, token, second, token, third]);
});

it('sends Markdown messages', async () => {
  const { http, outcome } = notify({ ...SETTINGS, message: '**{{ .Status }}**', message_type: 'markdown' });
  await outcome;
  expect(bodiesOf(http.sent.slice(1))[0]).toEqual({
    text: { content: '' },
    touser: '@all',
    agentid: '7',
    safe: '0',
    msgtype: 'markdown',
    markdown: { content: '**firing**' },
  });
});

it.each([
  [{ errcode: 60020, errmsg: 'not allow to access from your ip' }, 'failed'],
  [{ errcode: 45009, errmsg: 'api freq out of limit' }, 'retry'],
])('reports the error %j, and retries if it is temporary', async (answer, status) => {
  expect(await notify(SETTINGS, [answer]).outcome).toMatchObject({
    status,
    error: `error ${answer.errcode}: ${answer.errmsg}`,
  });
});

it('fails in part for recipients that WeCom does not know, and then sends only to them', async () => {
  const settings = { ...SETTINGS, to_user: 'Ann|Bob', to_party: '1|2', to_tag: '3' };
  const first = await notify(settings, [
    { errcode: 0, invaliduser: 'bob', invalidparty: '2', invalidtag: '' },
  ]).outcome;
  expect(first).toMatchObject({
    status: 'failed',
    error: 'delivered only in part: WeCom did not deliver to invaliduser bob, invalidparty 2',
  });
  const { reached = [] } = first as Failure;
  const { delivery, sent } = await exchangeWith(wechat, settings, {
    request: requestWith({ reached }),
    answer: () => json({ errcode: 0, access_token: 't' }),
  });
  expect(delivery.status).toBe('delivered');
  expect(bodiesOf(sent.slice(1))).toMatchObject([{ touser: 'Bob', toparty: '2' }]);
  expect(bodiesOf(sent.slice(1))[0]).not.toHaveProperty('totag');
});

it('reports members of a department who have no licence, but does not send to the others again', async () => {
  expect(await notify(SETTINGS, [{ errcode: 0, unlicenseduser: 'eve' }]).outcome).toMatchObject({
    status: 'delivered',
    error: 'WeCom did not deliver to unlicenseduser eve',
  });
});

it('reports a wrong secret', async () => {
  const { http, outcome } = notifyBy(wechat, SETTINGS);
  http.answer = () => json({ errcode: 40001, errmsg: 'invalid credential' });
  expect(await outcome).toMatchObject({ status: 'failed', error: 'invalid APISecret for CorpID: corp' });
});
