/** Grafana's messages were not recorded; the expected ones follow its specification. */
import { expect, it } from 'vitest';
import { exchangeWith } from '../../../testing/fixtures.ts';
import { dingding } from './dingding.ts';

const settings = { url: 'http://ding/robot?access_token=token', title: 'T', message: 'M' };
const link = 'dingtalk://dingtalkclient/page/link?pc_slide=false\\u0026url=http%3A%2F%2Fam%2Falerting%2Flist';

it('sends a link or a card with a button to DingTalk', async () => {
  const plain = await exchangeWith(dingding, settings);
  expect(plain.sent[0]?.body).toBe(
    `{"link":{"messageUrl":"${link}","text":"M","title":"T"},"msgtype":"link"}`,
  );
  const card = await exchangeWith(dingding, { ...settings, msgType: 'actionCard' });
  expect(card.sent[0]?.body).toBe(
    `{"actionCard":{"singleTitle":"More","singleURL":"${link}","text":"M","title":"T"},"msgtype":"actionCard"}`,
  );
});

it.each([
  [0, 'delivered', undefined],
  [310_000, 'failed', 'clientError'],
  [130_101, 'retry', 'rateLimited'],
  [-1, 'retry', 'serverError'],
])('treats errcode %i as %s', async (errcode, status, reason) => {
  const body = JSON.stringify({ errcode, errmsg: 'bad access_token=token' });
  const { delivery } = await exchangeWith(dingding, settings, { answer: () => ({ status: 200, body }) });
  expect(delivery.status).toBe(status);
  if (delivery.status !== 'delivered')
    expect(delivery).toMatchObject({ reason, error: `error ${errcode}: bad <redacted>` });
});
