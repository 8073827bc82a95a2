/** A shift in the console, from the calm before an incident to the handover, and an incident with 100,000 alerts. */
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openTab, screenDefects, startBrowser } from '../support/browser.ts';
import { replicaAt } from '../support/cluster.ts';
import { startFlood } from '../support/flood.ts';
import { beginIncident, startShop } from '../support/incident.ts';
import { has, Stage, stageOfTest } from '../support/processes.ts';

const ELEMENTS_MAX = 1_500;
const inMinutes = (minutes: number): string => new Date(Date.now() + minutes * 60_000).toISOString();
const past = (alertname: string, service: string, from: number, to: number): object => ({
  labels: { alertname, service, severity: 'warning' },
  startsAt: inMinutes(-from),
  endsAt: inMinutes(-to),
});

/** A browser without a screen shows no notifications, so their titles are written into the page. */
const RECORD_NOTIFICATIONS = `window.Notification = class extends EventTarget {
  static requestPermission = async () => 'granted';
  constructor(title) { super(); document.body.dataset.announced = title; }
}`;

describe.skipIf(!has('chromium'))('a shift in the console', () => {
  const shared = new Stage();
  let browser: Browser;
  beforeAll(async () => {
    browser = await startBrowser(shared);
  });
  afterAll(() => shared.end());

  it('follows an incident live, and is handed over with one click after a replica was killed', async (context) => {
    const replicas = await startShop(stageOfTest(context));
    const first = replicaAt(replicas, 0);
    const post = (...alerts: readonly object[]): Promise<unknown> =>
      Promise.all(replicas.map((replica) => replica.post('alerts', alerts)));
    const { page, pageErrors } = await openTab(browser, {
      permissions: ['clipboard-read', 'clipboard-write'],
    });
    await page.addInitScript(RECORD_NOTIFICATIONS);
    await post(
      { labels: { alertname: 'Watchdog' } },
      past('ReplicationLag', 'crm-db', 140, 45),
      ...[100, 80, 60, 40].map((from) => past('QueueBacklog', 'mailer', from, from - 4)),
    );
    await page.goto(first.url);
    await page.waitForSelector(
      'text=/All quiet.*Watchdog was received .* ago.*Last message .* to platform-chat, delivered/',
    );

    await Promise.all([page.waitForResponse(/sort=newest/), page.click('.bell')]);
    await beginIncident(replicas);
    await page.waitForSelector('body[data-announced*="PostgresPrimaryDown"]');
    await page.waitForSelector('.row .failed');

    // A new problem waits while a row has the focus.
    await page.keyboard.press('j');
    const disk = { labels: { alertname: 'DiskFull', service: 'logs' }, startsAt: inMinutes(-9) };
    await page.waitForSelector('.trouble');
    const place = await page.locator('.row:focus').boundingBox();
    await post(disk);
    await page.waitForSelector('text=1 new problem');
    expect(await page.locator('.row:has-text("DiskFull")').count()).toBe(0);
    // The text above the list can lose a line while the incident settles, but nothing may push the row down.
    expect((await page.locator('.row:focus').boundingBox())?.y).toBeLessThanOrEqual(place?.y ?? 0);
    await page.click('text=1 new problem');
    await page.click('.row:has-text("DiskFull"):has(.notified)');
    await page.click('.details >> text=Who was notified?');
    await post({ ...disk, endsAt: inMinutes(0) });
    await page.waitForSelector('h1:has-text("has ended; it fired from")');
    await page.waitForSelector('.crumbs:has-text("one alert")');
    await page.waitForSelector('.answer:has-text("platform-chat was notified.")');

    const note = 'Failover is running, ask Omar before restarting';
    await first.post('tocsin/acks', { filter: ['alertname="PostgresPrimaryDown"'], createdBy: 'nina', note });
    await first.post('silences', {
      matchers: [{ name: 'service', value: 'crm-db', isRegex: false }],
      startsAt: inMinutes(0),
      endsAt: inMinutes(180),
      createdBy: 'omar',
      comment: 'Backups move to the new bucket',
    });
    await replicaAt(replicas, 2).process.kill();
    await page.click('nav >> text=Handover');
    await page.click('text=Copy as Markdown');
    await page.waitForSelector('.toast:has-text("Copied")');
    const copied = await page.evaluate<string>('navigator.clipboard.readText()');
    expect(copied.split('\n## ').slice(1)).toEqual([
      expect.stringMatching(/^Open problems[^]*HighErrorRate.*search-chat not notified/),
      expect.stringContaining(`nina: ${note}`),
      expect.stringMatching(/crm-db.*hides 1 alert.*omar: Backups move/),
      expect.stringMatching(/search-chat.*404 channel_not_found/),
      expect.stringMatching(/oncall-pager got \d/),
      expect.stringMatching(/6 episodes[^]*ReplicationLag.*1h 3\dm[^]*DiskFull[^]*QueueBacklog/),
      expect.stringMatching(/QueueBacklog.*fired again 3 times/),
    ]);
    expect(await screenDefects(page, 'handover')).toEqual([]);
    await page.click('a:has-text("QueueBacklog")');
    await page.waitForSelector('text=This alert fired 4 times');

    await page.click('nav >> text=History');
    await page.waitForSelector('tr:has-text("still fires")');
    await page.waitForSelector('.history-chart');
    await page.click('text=Analyse 7 days');
    await page.waitForSelector('.replay-table tr:has-text("oncall-pager")', { timeout: 90_000 });
    expect(await page.innerText('.replay')).toMatch(
      /Trust: .*Rules.*Receivers.*Teams.*Alerts that reached nobody/s,
    );
    expect(await screenDefects(page, 'history')).toEqual([]);
    await page.fill('.history-search input', 'backlog');
    await page.keyboard.press('Enter');
    await page.waitForSelector('text=4 episodes in 7 days');
    await page.click('.history-open');
    await page.waitForSelector('text=This alert fired 4 times');
    expect(pageErrors).toEqual([]);

    await first.process.kill();
    await page.clock.setFixedTime(Date.now() + 11_000);
    await page.waitForSelector('.stale .pill:has-text("as of")');
    await page.context().close();
  });

  it('needs at most 1,500 elements for 100,000 alerts', async (context) => {
    const { url } = await startFlood(stageOfTest(context), 100_000);
    const { page, pageErrors } = await openTab(browser, { viewport: { width: 1440, height: 900 } });
    await page.goto(url);
    expect(await page.innerText('.figures')).toMatch(/90,000[^]*10,000/);
    await page.waitForSelector('text=more of 41');
    await page.click('.row:has-text("×45")');
    await page.click('.inside .row >> nth=1');
    await page.waitForSelector('.details a[href*="/alerts/"]');
    expect(await page.locator('*').count()).toBeLessThanOrEqual(ELEMENTS_MAX);
    await page.click('.details >> text=Who was notified?');
    await page.waitForSelector('.its-alerts a[href*="/alerts/"]');
    expect(await page.locator('*').count()).toBeLessThanOrEqual(ELEMENTS_MAX);
    expect(pageErrors).toEqual([]);
  });
});
