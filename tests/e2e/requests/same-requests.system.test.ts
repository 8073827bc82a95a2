/** A configuration that is moved here from Alertmanager starts, and sends what it sent. */
import { describe, expect, it } from 'vitest';
import { fixedCases, fixedGlobal } from './cases.ts';
import { differences } from './compare.ts';
import { configurationOf, raw } from './request-case.ts';
import { sendBoth } from './run.ts';
import { judgeBoth } from './verdicts.ts';
import { foreignStage } from '../support/foreign.ts';
import { has, stageOfTest } from '../support/processes.ts';

describe.runIf(has('alertmanager') && has('amtool'))('beside the real Alertmanager', () => {
  it('every integration sends the same requests and e-mails, and retries in the same cases', async (context) => {
    const pairs = await sendBoth(await foreignStage(context), fixedCases, { global: fixedGlobal });
    expect(pairs.flatMap((pair) => differences(pair).map((line) => `${pair.case.id} ${line}`))).toEqual([]);
    // Nothing is easily the same as nothing.
    expect(pairs.filter(({ theirs }) => theirs.length === 0).map((pair) => pair.case.id)).toEqual([]);
  });

  it('accepts and refuses the same settings', async (context) => {
    const hook = { url: 'http://a.test' };
    const texts = [
      ...['5', '1_000', '0x10', '1e3', '"5"', 'x', '-1', '~'].map((max_alerts) =>
        configurationOf({
          id: 'a',
          integration: 'webhook',
          config: { ...hook, max_alerts: raw(max_alerts) },
        }),
      ),
      ...['1m', '1.5h', '90s', '5', 'x'].map((retry) =>
        configurationOf({ id: 'a', integration: 'pushover', config: { user_key: 'u', token: 't', retry } }),
      ),
      ...['', 'text', 'html'].map((message_type) =>
        configurationOf({
          id: 'a',
          integration: 'wechat',
          config: { api_secret: 's', corp_id: 'c', message_type },
        }),
      ),
      ...['-100123', '0', 'x'].map((chat_id) =>
        configurationOf({
          id: 'a',
          integration: 'telegram',
          config: { bot_token: 't', chat_id: raw(chat_id) },
        }),
      ),
      ...['yes', 'Off', 'y', 'TRUE', '"true"', '1', 'x'].map((send_resolved) =>
        configurationOf({
          id: 'a',
          integration: 'webhook',
          config: { ...hook, send_resolved: raw(send_resolved) },
        }),
      ),
      ...[
        { basic_auth: { username: 'u' }, bearer_token: 'b' },
        { basic_auth: { password: 'p', password_file: '/p' } },
        { authorization: { type: 'Basic' } },
        { authorization: { credentials: 'c' }, bearer_token_file: '/b' },
        { oauth2: { client_id: 'c', client_secret: 's', token_url: 'http://a.test' }, basic_auth: {} },
        { tls_config: { min_version: 'TLS12' } },
        { tls_config: { min_version: '1.2' } },
        { follow_redirects: raw('no') },
        { unknown: 1 },
      ].map((http_config) =>
        configurationOf({ id: 'a', integration: 'webhook', config: { ...hook, http_config } }),
      ),
    ];
    const verdicts = await judgeBoth(stageOfTest(context), texts);
    const taken = (side: 'theirs' | 'ours'): readonly string[] =>
      texts.filter((_, index) => verdicts[index]?.[side] === undefined);
    expect(taken('ours')).toEqual(taken('theirs'));
    expect(taken('theirs').length).toBeGreaterThan(10);
  });
});
