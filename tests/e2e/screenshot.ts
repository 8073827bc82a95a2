/** `npm run screenshot`: takes the pictures of the README and the reference from the demo, in Chromium. */
import { fileURLToPath } from 'node:url';
import type { Page } from 'playwright-core';
import { freeOffset, startDemo } from './demo/start.ts';
import { startBrowser } from './support/browser.ts';
import { HOST, Stage } from './support/processes.ts';

const offset = await freeOffset();
const url = `http://${HOST}:${3_000 + offset}`;
const images = fileURLToPath(new URL('../../docs/images/', import.meta.url));

async function photograph(page: Page, name: string, whenShown: string, height: number): Promise<void> {
  await page.setViewportSize({ width: 1280, height });
  await page.waitForSelector(whenShown, { timeout: 90_000 });
  await page.screenshot({ path: `${images}${name}.png` });
}

/** Begins on the page Now. */
async function photographOtherPages(page: Page): Promise<void> {
  await page.press('.row:has-text("search-api")', 'w');
  await photograph(page, 'story', 'text=Send it again', 600);
  await page.keyboard.press('s');
  await page.fill('[name=comment]', 'Rebuilding the index, OPS-412');
  await page.fill('[name=owner]', 'nina');
  await photograph(page, 'silence', '.silence-impact:has-text("12 alerts")', 720);
  await page.goto(`${url}/delivery`);
  await photograph(page, 'delivery', '.delivery-letters ~ .delivery-ledger tbody', 550);
  await page.goto(`${url}/lab`);
  await page.getByLabel('Labels').fill('alertname=SlowQueries\nseverity=critical\nteam=search');
  await photograph(page, 'lab', '.lab-messages', 560);
  await page.goto(`${url}/cluster`);
  await photograph(page, 'cluster', 'text=/3 of 3 replicas, .* sends first/', 510);

  await page.goto(`${url}/rules`);
  await page.click('tr:has(.is-firing) >> text=HighErrorRate');
  await photograph(page, 'rule', '.rule-plot canvas', 586);

  await fetch(`${url}/api/v2/tocsin/acks`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({
      filter: ['alertname="PostgresPrimaryDown"'],
      createdBy: 'nina',
      note: 'Promoting the standby',
    }),
  });
  await page.goto(`${url}/handover`);
  await photograph(page, 'handover', 'text=Promoting the standby', 560);
  await page.goto(`${url}/wall`);
  await photograph(page, 'wall', '.wall-lead:has-text("nina has it")', 560);
}

const stage = new Stage();
try {
  const demo = await startDemo(stage, offset);
  await demo.sees(/5 messages, 0 duplicates, 0 lost, 1 refused/);
  const browser = await startBrowser(stage);
  for (const colorScheme of ['dark', 'light'] as const) {
    const page = await browser.newPage({ colorScheme, deviceScaleFactor: 1.25 });
    await page.goto(url);
    await page.waitForSelector('.row .failed');
    await photograph(page, `now-${colorScheme}`, '.row:has-text("BackupMissing") .notified', 450);
    if (colorScheme === 'light') await photographOtherPages(page);
  }
} finally {
  await stage.end();
}
