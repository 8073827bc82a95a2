/** The console in Debian's Chromium, during an incident in a cluster of three replicas. */
import { describe, expect, it } from 'vitest';
import { openTab, screenDefects, startBrowser } from '../support/browser.ts';
import { replicaAt } from '../support/cluster.ts';
import { beginIncident, startShop } from '../support/incident.ts';
import { HOST, freePort, has, stageOfTest, until } from '../support/processes.ts';

const SCRIPT_BYTES_MAX = 180_000;
const DOCUMENT_BYTES_MAX = 40_000;

async function postAlert(url: string, labels: object): Promise<{ fingerprint?: string }[]> {
  const headers = { 'Content-Type': 'application/json' };
  await fetch(`${url}api/v2/alerts`, { method: 'POST', headers, body: JSON.stringify([{ labels }]) });
  return (await (await fetch(`${url}api/v2/alerts`)).json()) as { fingerprint: string }[];
}

describe.skipIf(!has('chromium'))('the console', () => {
  it('answers the questions of an on-call engineer, also when a replica is missing', async (context) => {
    const stage = stageOfTest(context);
    const replicas = await startShop(stage);
    const { url } = replicaAt(replicas, 0);
    const browser = await startBrowser(stage);
    const { page, pageErrors } = await openTab(browser);

    // A replica that is still fetching alerts does not claim that there are none.
    await page.route(/tocsin\/cluster$/, async (route) => {
      const report = (await (await route.fetch()).json()) as object;
      await route.fulfill({ json: { ...report, awaitedPeers: ['am-1'] } });
    });
    await page.goto(url);
    await page.waitForSelector('.trouble:has-text("Alerts may be missing")');
    expect(await page.innerText('h1')).toBe('It does not know yet what is firing');
    await page.unrouteAll({ behavior: 'wait' });

    await page.goto(url);
    await page.waitForSelector('h1:has-text("No alert has arrived yet")');
    await beginIncident(replicas);
    // The open page updates itself.
    await page.waitForSelector('text=Likely cause');
    await page.waitForSelector('.row .failed');

    // What is broken and why: no click.
    await page.reload();
    expect(await page.innerText('.headline')).toMatch(
      /PostgresPrimaryDown[^]*inhibits 160 other alerts[^]*was notified at/,
    );
    expect(await page.title()).toBe('(3) Now · Tocsin');
    expect(await page.innerText('.trouble')).toMatch(
      /search-chat rejecting messages since .*404 channel_not_found/,
    );
    expect(await page.locator('.row .name').allInnerTexts()).toEqual([
      'PostgresPrimaryDown',
      'HighErrorRate',
      'HighErrorRate',
      'BackupMissing',
      'CertificateExpiresSoon',
    ]);

    // A regrouped row has a story of its own, also after a reload.
    await page.getByLabel('Group by').selectOption('team');
    await page.getByLabel('Sort by').selectOption('name');
    await page.waitForSelector('.list li:first-child .row:has-text("BackupMissing")');
    await page.click('.row:has(.where:text-is("search"))');
    await page.click('.details >> text=Who was notified?');
    await page.waitForURL(/problems\/\w+-team/);
    await page.reload();
    await page.waitForSelector('.answer:has-text("search-chat was not notified")');
    await page.goto(`${url}/problems/${'0'.repeat(16)}`);
    await page.waitForSelector('h1:text-is("This link is outdated")');
    await page.goto(url);

    // Why was the team not notified: one key, or two clicks.
    await page.click('.row:has-text("search-api")');
    await page.click('.details >> text=Who was notified?');
    await page.waitForSelector('.answer');
    expect(await page.innerText('.answer')).toBe(
      'search-chat was not notified: 404 channel_not_found. oncall-pager was.',
    );
    expect(await page.innerText('.routes .matched >> nth=1')).toContain('search-chat');
    await page.selectOption('.why-not select', 'platform-chat');
    await page.waitForSelector('.why-not p');
    // A search leaves the story, and Back returns to it.
    await page.keyboard.press('/');
    await page.keyboard.type('disk');
    await page.waitForURL(/q=disk$/);
    await page.goBack();
    await page.waitForSelector('.answer');
    expect(await page.inputValue('.find input')).toBe('');
    await page.keyboard.press('Escape');
    await page.keyboard.press('Escape');
    await page.waitForSelector('.headline');

    // Each number leads to its alerts, and these lead to each other and to their notifications.
    await page.click('.figures a:has-text("inhibited")');
    await page.waitForSelector('.chips:has-text("only inhibited")');
    await page.click('.row:has-text("billing")');
    await page.click('.alert-list a >> nth=0');
    await page.click('.alert-facts a:has-text("PostgresPrimaryDown")');
    await page.waitForSelector('.alert-summary:has-text("Primary of orders-db does not answer")');
    expect(await page.getAttribute('.actions >> text=Runbook', 'href')).toContain('/PostgresPrimaryDown');
    await page.click('.alert-facts a:has-text("to oncall-pager")');
    await page.click('.sent-alerts a:has-text("instance=orders-db-1")');
    await page.click('.alert-facts a:has-text("160 alerts")');
    await page.waitForSelector('.chips:has-text("inhibited by")');
    await page.waitForSelector('.row:has-text("billing")');
    expect(await page.locator('.row .alerts').allInnerTexts()).toEqual(
      Array(4).fill(expect.stringMatching(/^40\s/)),
    );

    const matchers = [{ name: 'service', value: 'crm-db', isRegex: false }];
    const times = { startsAt: new Date(), endsAt: new Date(Date.now() + 3_600_000) };
    await replicaAt(replicas, 0).post('silences', { matchers, createdBy: 'nina', comment: 'move', ...times });
    await page.click('.figures a:has-text("silenced")');
    await page.click('.row:has-text("BackupMissing")');
    await page.click('.alert-list a:has-text("crm-db")');
    await page.click('.alert-facts >> text=nina: move');
    await page.click('.silence-drawer >> text=Show its alerts');
    await page.waitForSelector('.row:has-text("BackupMissing")');

    // A phone has the search and the filters, and Esc returns to them.
    await page.setViewportSize({ width: 360, height: 740 });
    await page.goto(url);
    await page.fill('.find input', 'team:');
    await page.click('[role=option]:has-text("shop"):has-text("160 inhibited")');
    await page.waitForSelector('.row:has-text("billing")');
    await page.click('.places >> text=Now');
    await page.click('button:text-is("Filters")');
    await page.click('.facets button:has-text("network")');
    await page.fill('.find input', 'service=gateway severity=critical');
    await page.keyboard.press('Enter');
    await page.waitForSelector('.row:has-text("CertificateExpiresSoon")', { state: 'detached' });
    await page.click('.row:has-text("gateway")');
    await page.click('.details >> text=Who was notified?');
    await page.waitForSelector('.answer');
    await page.keyboard.press('Escape');
    await page.waitForSelector('.chips');
    expect(await page.innerText('.chips')).toMatch(
      /team="network"[^]*service="gateway"[^]*severity="critical"/,
    );
    await page.setViewportSize({ width: 1280, height: 900 });

    // The list without a filter is still loading, so nobody can know yet that all is quiet.
    await page.goto(`${url}/?filter=team%3D"nobody"`);
    await page.waitForSelector('text=Nothing that fires matches');
    await page.route(/problems\?/, () => undefined);
    await page.click('.chips button');
    await page.waitForSelector('text=Loading');
    expect(await page.innerText('main')).not.toContain('All quiet');
    await page.unroute(/problems\?/);
    await page.reload();
    await page.waitForSelector('text=Likely cause');

    await replicaAt(replicas, 2).process.kill();
    await page.waitForSelector('.pill:has-text("2 of 3 replicas")', { timeout: 60_000 });
    await page.waitForSelector('.trouble:has-text("alertmanager-3 is missing")');
    expect(pageErrors).toEqual([]);
  });

  it('is quick to load, accessible in light and dark mode, and fits on a phone', async (context) => {
    const stage = stageOfTest(context);
    const replicas = await startShop(stage);
    const { url } = replicaAt(replicas, 0);
    await beginIncident(replicas);
    const more = Array.from({ length: 1_000 }, (_, index) => ({
      labels: {
        alertname: `Noise${index % 100}`,
        service: `service-${index % 100}`,
        instance: String(index),
      },
      annotations: { summary: `Something is noisy in service-${index % 100}` },
    }));
    await Promise.all(replicas.map((replica) => replica.post('alerts', more)));
    await until('somebody was notified', async () => {
      const page = await (await fetch(`${url}/api/v2/tocsin/problems`)).text();
      return page.includes('"verdict":"notified"') && page.includes('"verdict":"failed"') ? true : undefined;
    });
    const browser = await startBrowser(stage);
    const key = /"key":"(\w+)"/.exec(await (await fetch(`${url}/api/v2/tocsin/problems`)).text())?.[1];
    const { page, pageErrors } = await openTab(browser);
    let scriptBytes = 0;
    page.on('response', (response) => {
      if (response.url().endsWith('.js')) scriptBytes += Number(response.headers()['content-length']);
    });
    const document = await page.goto(url);
    await page.waitForSelector('main h1');
    expect(Number(document?.headers()['content-length'])).toBeLessThan(DOCUMENT_BYTES_MAX);
    expect(scriptBytes).toBeGreaterThan(0);
    expect(scriptBytes).toBeLessThan(SCRIPT_BYTES_MAX);
    await page.click('.row');
    expect(await screenDefects(page, 'now')).toEqual([]);
    for (const [name, path] of Object.entries({
      filtered: '/?filter=team%3D"search"',
      inhibited: '/?suppressed=true&only=inhibited',
      story: `/problems/${key}`,
    })) {
      await page.goto(url + path);
      await page.waitForSelector('main h1');
      expect(await screenDefects(page, name)).toEqual([]);
    }
    expect(pageErrors).toEqual([]);
  });

  it.for(['', '/some/prefix'])(
    'opens links to Alertmanager’s page, with the prefix %j',
    async (prefix, context) => {
      const stage = stageOfTest(context);
      const port = await freePort();
      await stage.app('alertmanager', 'alertmanager', [
        `--config.file=${stage.file('alertmanager.yml', 'route: { receiver: a }\nreceivers: [{ name: a }]\n')}`,
        `--storage.path=${stage.dir}/data`,
        `--web.listen-address=${HOST}:${port}`,
        '--cluster.listen-address=',
        `--web.route-prefix=${prefix}/`,
      ]);
      const url = `http://${HOST}:${port}${prefix}/`;
      const { page, pageErrors } = await openTab(await startBrowser(stage));
      const landed = async (hash: string): Promise<string> => {
        await page.goto('about:blank');
        await page.goto(`${url}${hash}`);
        await page.waitForURL((at) => at.hash === '');
        return decodeURIComponent(page.url().slice(url.length));
      };
      expect(await landed('#/alerts?silenced=false&filter=%7Bteam%3D%22db%22%7D&receiver=a')).toContain(
        'receiver=a',
      );
      expect(await page.innerText('.chips')).toContain('team="db"');
      expect(await landed('#/silences/new?filter=%7Balertname%3D"Disk"%7D')).toContain('silences?silence=');
      expect(await page.innerText('.silence-chip')).toContain('alertname="Disk"');
      expect(await landed('#/silences')).toBe('silences');
      expect(await landed('#/status')).toBe('cluster/configuration');
      expect(await page.innerText('.cluster-yaml')).toContain('receiver: a');
      const [{ fingerprint = '' } = {}] = await postAlert(url, { alertname: 'Disk', path: 'a,"b' });
      await page.goto(`${url}silences?silence-alert=${fingerprint}`);
      await page.waitForSelector('.silence-chip:has-text("path")');
      expect(await page.locator('.silence-chip').count()).toBe(2);
      await page.goto(`${url}alerting/silence/new?matcher=path%3Da%2C%22b`);
      await page.waitForSelector('.silence-impact:has-text("1 alert")');
      expect(await landed('#/settings')).toBe('');
      // From a page that is open, as when a hash is typed.
      await page.evaluate("location.hash = '#/silences'");
      await page.waitForURL(`${url}silences`);
      expect(pageErrors).toEqual([]);
    },
  );

  it('shows the running configuration, why a reload was refused, and who did it, without secrets', async (context) => {
    const stage = stageOfTest(context);
    const port = await freePort();
    const config = (more: string): string =>
      stage.file(
        'alertmanager.yml',
        `global: { smtp_auth_password: hunter2 }\nroute: { receiver: a${more} }\nreceivers: [{ name: a }]\n`,
      );
    await stage.app('alertmanager', 'alertmanager', [
      `--config.file=${config('')}`,
      `--storage.path=${stage.dir}/data`,
      `--web.listen-address=${HOST}:${port}`,
      '--cluster.listen-address=',
    ]);
    const url = `http://${HOST}:${port}/`;
    config(', group_wait: soon');
    expect((await fetch(`${url}-/reload`, { method: 'POST' })).status).toBe(500);
    await fetch(`${url}api/v2/tocsin/silences`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify({ matchers: 'team=db', duration: '1h', createdBy: 'ann', comment: '<b>why</b>' }),
    });
    const { page, pageErrors } = await openTab(await startBrowser(stage));
    await page.goto(url);
    await page.click('[role=alert]:has-text("A reload was refused") a');
    expect(await page.innerText('.notice.bad')).toMatch(/was refused[^]*group_wait[^]*soon/);
    expect(await page.innerText('.cluster-yaml')).toContain('smtp_auth_password: <secret>');
    expect(await page.content()).not.toContain('hunter2');
    expect(await screenDefects(page, 'configuration')).toEqual([]);

    await page.click('text=Audit trail');
    await page.waitForSelector('.cluster-audit tr:has-text("reload"):has-text("failed")');
    expect(await page.innerText('main')).toContain('Records may be missing');
    expect(await screenDefects(page, 'audit')).toEqual([]);
    await page.selectOption('select[aria-label=Result]', 'done');
    await page.waitForSelector('.cluster-audit tr:has-text("reload")', { state: 'detached' });
    await page.click('text=silence.save');
    expect(await page.innerText('.cluster-record')).toContain('"comment": "<b>why</b>"');
    expect(await screenDefects(page, 'audit-record')).toEqual([]);
    expect(pageErrors).toEqual([]);
  });
});
