/** Delivery, Cluster, Lab and the search in Debian's Chromium, during an incident in a cluster of three replicas. */
import { readFileSync } from 'node:fs';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openTab, screenDefects, startBrowser } from '../support/browser.ts';
import { replicaAt, type Replica } from '../support/cluster.ts';
import { beginIncident, startShop } from '../support/incident.ts';
import { Stage, has } from '../support/processes.ts';

describe.skipIf(!has('chromium'))('an on-call engineer', { concurrent: false }, () => {
  let stage: Stage;
  let replicas: readonly Replica[];
  let page: Page;
  let pageErrors: readonly string[];
  const open = (name: string): Promise<void> => page.click(`.places a:has-text("${name}")`);
  const confirm = async (label: string): Promise<void> => {
    await page.click(`.delivery-receivers tr:has-text("search-chat") button:text-is("${label}")`);
    await page.click('dialog[open] .main');
  };
  const runningConfig = (): string => readFileSync(`${stage.dir}/alertmanager.yml`, 'utf8');

  beforeAll(async () => {
    stage = new Stage();
    replicas = await startShop(stage);
    await beginIncident(replicas);
    ({ page, pageErrors } = await openTab(await startBrowser(stage)));
    // The last replica delivers nothing itself, so it has to ask the others.
    await page.goto(replicaAt(replicas, 2).url);
  }, 180_000);
  afterAll(() => stage.end(), 60_000);

  it('sees with one click what was sent and what is stuck, and reads a message', async () => {
    await open('Delivery');
    await page.waitForSelector('.delivery-receivers :text("1 not delivered")');
    expect(await page.innerText('.delivery-receivers')).toMatch(
      /search-chat.*refused since.*404 channel_not_found/s,
    );
    expect(await screenDefects(page, 'delivery')).toEqual([]);
    await page.selectOption('[aria-label=team]', 'search');
    await page.selectOption('[aria-label=outcome]', 'delivered');
    await expect
      .poll(() => page.locator('.delivery-open').allInnerTexts(), { timeout: 20_000 })
      .toEqual(['HighErrorRate search-api · eu-1']);
    await page.click('.delivery-open');
    await page.reload();
    expect(await page.innerText('dialog .sent-parts')).toMatch(
      /^HighErrorRate · firing.*service\s+search-api/s,
    );
    expect(await screenDefects(page, 'message')).toEqual([]);
    await page.click('text=Show the raw request');
    expect(await page.innerText('dialog pre')).toContain('"receiver": "oncall-pager"');
    await page.click('text=Who else was notified?');
    await page.waitForSelector('.cards .failed button:text("Send it again")');
    await page.click('text=See the message');
    expect(await page.innerText('.cards .sent-parts')).toContain('search-api');
  });

  it('filters by suggested values, and finds a receiver with Ctrl+K', async () => {
    await page.keyboard.type('gn/team:se');
    expect(await page.innerText('[role=option]')).toMatch(/search\s+12/);
    await page.keyboard.press('Enter');
    expect(await page.innerText('.chips')).toContain('team="search"');
    await page.keyboard.press('Control+k');
    expect(await screenDefects(page, 'palette')).toEqual([]);
    await page.keyboard.type('pager\n');
    await page.waitForURL(/delivery\?receiver=oncall-pager$/);
  });

  it('sees with one click that a receiver fails, and later which replica is missing', async () => {
    await open('Cluster');
    await page.waitForSelector('text=Needs attention: 3 of 3 replicas, alertmanager-1 sends first');
    await page.waitForSelector('.notice:has-text("search-chat/webhook[0] fails")', { timeout: 60_000 });
    await replicaAt(replicas, 0).process.kill();
    await page.waitForSelector('.notice:has-text("alertmanager-1 has been missing since")', {
      timeout: 90_000,
    });
    await page.reload();
    await page.waitForSelector('text=Needs attention: 2 of 3 replicas, alertmanager-2 sends first');
    expect(await screenDefects(page, 'cluster')).toEqual([]);
    await page.click('button:text("Dismiss")');
    await page.waitForSelector('.pill:has-text("2 of 2 replicas")');
  });

  it('tests a route in two steps, and compares a configuration, while a replica is down', async () => {
    await open('Lab');
    await page.getByLabel('Labels').fill('alertname=Slow\nseverity=critical\nteam=search');
    expect(await page.innerText('.lab-messages')).toMatch(/oncall-pager.*first.*Slow · firing.*search-chat/s);
    await page.getByLabel('Routes', { exact: true }).fill('route: { receiver: oncall-pager }');
    await page.waitForSelector('.lab-messages h3:has-text("search-chat")', { state: 'detached' });
    expect(await page.innerText('.lab-candidate')).toMatch(
      /cannot be saved here: the routing is owned by .*Copy as YAML/s,
    );
    expect(await page.getByRole('button', { name: 'Save' }).count()).toBe(0);
    await page
      .getByLabel('Routes', { exact: true })
      .fill('route: { receiver: oncall-pager, group_wait: 1s, routes: [{ matchers: [team=nobody] }] }');
    await page.waitForSelector('.replay :text("the route is new, and no recorded alert reached it")', {
      timeout: 90_000,
    });
    expect(await page.innerText('.lab-verdict')).toMatch(/^Replay: .*; see below/);
    expect(await page.innerText('.replay')).toMatch(
      /Trust: .*Other destinations.*search-chat.*oncall-pager/s,
    );
    expect(await screenDefects(page, 'replay')).toEqual([]);
    await page.click('text=Discard my changes');
    await page.getByLabel('What to change').selectOption('A whole configuration');
    await page.fill(
      '[aria-label=Configuration]',
      runningConfig().replace('group_wait: 1s', 'group_wait: soon'),
    );
    expect(await page.innerText('.lab-candidate .notice')).toMatch(/Line 4\s+group_wait: soon/);
    await page.fill('[aria-label=Configuration]', runningConfig().replace('team="search"', 'team="find"'));
    await page.waitForSelector('text=The configuration is valid');
    expect(await page.innerText('.lab-messages')).toMatch(/^oncall-pager(?!.*search-chat)/s);
    await page.waitForSelector('.replay :text("Other destinations")', { timeout: 90_000 });
    expect(await screenDefects(page, 'lab')).toEqual([]);

    const [startsAt, endsAt] = [3, 2].map((days) => new Date(Date.now() - days * 86_400_000).toISOString());
    await replicaAt(replicas, 2).post('alerts', [{ labels: { alertname: 'LongAgo' }, startsAt, endsAt }]);
    await page.click('text=Last week');
    await page.click('.lab-alerts :text("LongAgo")');
    await page.waitForSelector('.lab-messages h3:has-text("platform-chat")');
    expect(new URL(page.url()).searchParams.get('at')).toBe(startsAt);
  });

  it('tests a receiver, repairs it and resends, while a replica is down', async () => {
    await open('Delivery');
    expect(await page.innerText('.delivery-logged')).toMatch(/oncall-pager\s+PostgresPrimaryDown orders-db/);
    await confirm('Test');
    expect(await page.innerText('.toast.failed')).toContain('channel_not_found');
    // The repaired replica must not deliver the notification by itself meanwhile.
    const repaired = replicaAt(replicas, 2);
    stage.file(
      'alertmanager.yml',
      runningConfig().replace('/gone', '/search').replace('team="search"', 'team="find"'),
    );
    await fetch(`${repaired.url}/-/reload`, { method: 'POST' });
    const ended = (await repaired.api('alerts?filter=team%3Dsearch')) as readonly {
      labels: object;
      startsAt: string;
    }[];
    const endsAt = new Date().toISOString();
    await repaired.post(
      'alerts',
      ended.map(({ labels, startsAt }) => ({ labels, startsAt, endsAt })),
    );
    await confirm('Resend all');
    await page.waitForSelector('.toast:has-text("Delivered 1 notification to search-chat")');
    expect(pageErrors).toEqual([]);
  });
});
