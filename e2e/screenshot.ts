/**
 * `npm run screenshot`: takes the pictures of the README and the reference. Starts three alertmanagers and an incident,
 * and photographs the console in Chromium, in light and in dark colours. The picture of a rule needs Prometheus.
 */
import { mkdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Page } from 'playwright-core';
import { startBrowser } from './support/browser.ts';
import { replicaAt, type Replica } from './support/cluster.ts';
import { beginIncident, startShop } from './support/incident.ts';
import { freePort, HOST, Stage } from './support/processes.ts';
import { planScheduler, startScheduler } from './support/services.ts';
import { editedGroup, shopRules } from './support/shop-rules.ts';

const images = fileURLToPath(new URL('../docs/images/', import.meta.url));

async function photograph(page: Page, name: string, whenShown: string, height: number): Promise<void> {
  await page.setViewportSize({ width: 1280, height });
  await page.waitForSelector(whenShown, { timeout: 90_000 });
  await page.screenshot({ path: `${images}${name}.png` });
}

/** Begins on the page Now. */
async function photographOtherPages(page: Page, replica: Replica): Promise<void> {
  await page.press('.row:has-text("search-api")', 'w');
  await photograph(page, 'story', 'text=Send it again', 600);
  await page.keyboard.press('s');
  await page.fill('[name=comment]', 'Rebuilding the index, OPS-412');
  await page.fill('[name=owner]', 'nina');
  await photograph(page, 'silence', '.silence-impact:has-text("12 alerts")', 720);
  await page.goto(`${replica.url}/delivery`);
  await photograph(page, 'delivery', '.delivery-letters ~ .delivery-ledger tbody', 550);
  await page.goto(`${replica.url}/lab`);
  await page.getByLabel('Labels').fill('alertname=SlowQueries\nseverity=critical\nteam=search');
  await photograph(page, 'lab', '.lab-messages', 560);
  await page.goto(`${replica.url}/cluster`);
  await photograph(page, 'cluster', 'text=Healthy: 3 of 3 replicas', 510);

  await replica.post('tocsin/acks', {
    filter: ['alertname="PostgresPrimaryDown"'],
    createdBy: 'nina',
    note: 'Promoting the standby',
  });
  await page.goto(`${replica.url}/handover`);
  await photograph(page, 'handover', 'text=Promoting the standby', 560);
  await page.goto(`${replica.url}/wall`);
  await photograph(page, 'wall', '.wall-lead:has-text("nina has it")', 560);
}

async function photographRule(page: Page, replica: Replica): Promise<void> {
  const plan = await planScheduler(stage, 'scheduler-1', {
    ...(await shopRules(stage)),
    alertmanagers: [replica.grpc],
  });
  const scheduler = await startScheduler(stage, plan);
  await fetch(`${scheduler.url}/prometheus/config/v1/rules/shop`, {
    method: 'POST',
    body: JSON.stringify(editedGroup),
  });
  const address = `${HOST}:${await freePort()}`;
  await stage.app('console', 'console', [
    `--web.listen-address=${address}`,
    `--alertmanager.url=${replica.url}`,
    `--scheduler.url=${scheduler.url}`,
  ]);
  await page.goto(`http://${address}/rules`);
  await page.click('button:text-is("Hide")');
  await page.click('tr:has(.is-firing) >> text=HighErrorRate');
  await photograph(page, 'rule', '.rule-plot canvas', 586);
}

const stage = new Stage();
try {
  const replicas = await startShop(stage);
  await beginIncident(replicas);
  mkdirSync(images, { recursive: true });
  const browser = await startBrowser(stage);
  for (const colorScheme of ['dark', 'light'] as const) {
    const page = await browser.newPage({
      colorScheme,
      deviceScaleFactor: 1.25,
      viewport: { width: 1280, height: 450 },
    });
    await page.goto(replicaAt(replicas, 0).url);
    await page.waitForSelector('.row .failed');
    await page.waitForSelector('.row:has-text("BackupMissing") .notified');
    await page.screenshot({ path: `${images}now-${colorScheme}.png` });
    if (colorScheme === 'dark') continue;
    await photographOtherPages(page, replicaAt(replicas, 0));
    await photographRule(page, replicaAt(replicas, 0));
  }
} finally {
  await stage.end();
}
