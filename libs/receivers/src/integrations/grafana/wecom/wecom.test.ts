/** Grafana's messages were not recorded; the expected ones follow its specification. */
import { expect, it } from 'vitest';
import { bodiesOf, exchangeWith } from '../../../testing/fixtures.ts';
import { wecom } from './wecom.ts';

const texts = { title: 'T', message: 'M' };

it('posts a message through a WeCom group robot', async () => {
  const url = 'https://qyapi.weixin.qq.com/cgi-bin/webhook/send?key=k';
  const { sent } = await exchangeWith(wecom, { ...texts, url });
  expect(sent[0]?.url).toBe(url);
  expect(bodiesOf(sent)[0]).toEqual({ msgtype: 'markdown', markdown: { content: '# T\nM\n' } });
});

it('fetches a token before it sends a message as a WeCom app', async () => {
  const app = { secret: 's', corp_id: 'c', agent_id: '7', msgtype: 'text' };
  const answer = () => ({ status: 200, body: '{"errcode":0,"access_token":"t"}' });
  const { sent, delivery } = await exchangeWith(wecom, { ...texts, ...app }, { answer });
  expect(delivery.status).toBe('delivered');
  expect(sent.map(({ url }) => url)).toEqual([
    'https://qyapi.weixin.qq.com/cgi-bin/gettoken?corpid=c&corpsecret=s',
    'https://qyapi.weixin.qq.com/cgi-bin/message/send?access_token=t',
  ]);
  expect(bodiesOf(sent.slice(1))[0]).toEqual({
    msgtype: 'text',
    text: { content: 'T\nM' },
    agentid: '7',
    touser: '@all',
  });
});

it('requires the settings of either a WeCom robot or an app', () => {
  expect(() => wecom.read('{}', {})).toThrow('one of url or secret must be configured');
});
