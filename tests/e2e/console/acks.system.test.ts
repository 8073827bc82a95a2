/** Taking problems in the console, with a link and on the command line, and the wall, with three real replicas. */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { openTab, screenDefects, startBrowser } from '../support/browser.ts';
import { replicaAt } from '../support/cluster.ts';
import { beginIncident, startShop } from '../support/incident.ts';
import { has, stageOfTest, until } from '../support/processes.ts';

const run = promisify(execFile);
const CLI = fileURLToPath(new URL('../../../dist/apps/cli/main.js', import.meta.url));
const PHONE = { width: 390, height: 664 };

const withLinkAndEscalation = (config: string): string =>
  config.replace(
    /- name: oncall-pager\n.*url: ('.*').*/,
    `- name: oncall-pager
  fallback: platform-chat
  escalate_after: 30m
  slack_configs: [{ api_url: $1, text: '{{ .GroupLabels.service }} {{ .AckURL }}' }]`,
  );

describe.skipIf(!has('chromium'))('acknowledgements', () => {
  it('are made and seen on any replica, also when one is killed', async (context) => {
    const stage = stageOfTest(context);
    let messages = '';
    const replicas = await startShop(stage, [], {
      edit: withLinkAndEscalation,
      onText: (text) => (messages += text),
    });
    const [first, second, third] = [replicaAt(replicas, 0), replicaAt(replicas, 1), replicaAt(replicas, 2)];
    const { page, pageErrors } = await openTab(await startBrowser(stage), { viewport: PHONE });
    const untilTitle = (title: string): Promise<unknown> =>
      until(`the title ${title}`, async () => (await page.title()) === title || undefined);
    const tocsin = async (...words: readonly string[]): Promise<string> =>
      (await run(process.execPath, [CLI, 'ack', ...words, `--url=${third.url}`])).stdout;
    await beginIncident(replicas);
    const link = await until('a message with a link', () => /search-api \S+(\/ack\/\w+)/.exec(messages)?.[1]);

    // On a phone, the button needs no scrolling. It asks for the name once.
    await page.goto(first.url);
    await untilTitle('(3) Now · Tocsin');
    const take = page.getByRole('button', { name: 'I take it' });
    expect((await take.boundingBox())?.y).toBeLessThan(PHONE.height - 120);
    await take.click();
    await page.getByLabel('Your name').fill('nina');
    await page.getByLabel('Note').fill('promoting the standby');
    expect(await screenDefects(page, 'ack-dialog')).toEqual([]);
    await page.keyboard.press('Enter');
    await untilTitle('(2) Now · Tocsin');

    // From then on it takes one key, and can be undone.
    await page.focus('.row:has-text("search-api")');
    await page.keyboard.press('a');
    await page.waitForSelector('.row:has-text("search-api") .ack-mark');
    await page.click('.toast >> text=Undo');
    await page.waitForSelector('.row:has-text("search-api") .ack-mark', { state: 'detached' });
    await untilTitle('(2) Now · Tocsin');
    // The page behind the link does not update itself, so the other replicas must know both changes first.
    for (const { url } of [second, third])
      await until('the withdrawal on the other replicas', async () => {
        const text = await (await fetch(`${url}${link}`)).text();
        return (text.includes('I take it') && !text.includes('Acknowledged by')) || undefined;
      });

    // People who may only view must not find a working link in the stored message.
    const ledger = `${first.url}/api/v2/tocsin/notifications`;
    const sent = (await (await fetch(`${ledger}?receiver=oncall-pager`)).json()) as {
      notifications: { id: string }[];
    };
    expect(await (await fetch(`${ledger}?id=${sent.notifications[0]?.id ?? ''}`)).text()).toContain(
      '/ack/<secret>',
    );

    // The link outlives the replica that signed it.
    await page.goto(`${second.url}${link}`);
    await first.process.kill();
    expect(await screenDefects(page, 'ack-link')).toEqual([]);
    await page.getByLabel('Your name').fill('omar');
    await take.click();
    await page.waitForSelector('text=Acknowledged by omar');
    await page.click('text=Open in the console');
    await page.waitForSelector('.ack-facts:has-text("Does not escalate to platform-chat")');
    await untilTitle('(1) HighErrorRate · Tocsin');

    const id = (await tocsin('add', 'CertificateExpiresSoon', '--author=kim', '--note=ordered')).trim();
    expect(await tocsin('list')).toMatch(/kim .*ordered\n.*omar .*\n.*nina .*promoting the standby/);
    await page.goto(`${second.url}/wall?tile=mobile`);
    await page.waitForSelector('.wall-critical:has-text("taken by kim")');
    expect(await page.innerText('.wall-lead')).toMatch(/PostgresPrimaryDown[^]*nina has it/);
    const teamsOf = (state: string): Promise<string[]> => page.locator(`.wall-${state} h2`).allInnerTexts();
    expect(await Promise.all(['critical', 'warning', 'taken', 'quiet'].map(teamsOf))).toEqual([
      ['network'],
      ['platform'],
      ['search'],
      ['mobile', 'shop'],
    ]);
    expect(await screenDefects(page, 'wall')).toEqual([]);
    await tocsin('withdraw', id);
    await page.waitForSelector('text=taken by kim', { state: 'detached' });
    expect(pageErrors).toEqual([]);

    await second.process.kill();
    await page.waitForSelector('text=stale since');
    await untilTitle('(?) Wall · Tocsin');
  }, 180_000);
});
