/**
 * `npm run screenshot`: takes the pictures of the README and the reference. Starts three alertmanagers and an incident,
 * and photographs the console in Chromium, in light and in dark colours.
 */
import { mkdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Page } from 'playwright-core';
import { startBrowser } from './support/browser.ts';
import { replicaAt } from './support/cluster.ts';
import { beginIncident, startShop } from './support/incident.ts';
import { Stage } from './support/processes.ts';

const images = fileURLToPath(new URL('../docs/images/', import.meta.url));

/** Begins on the page Now. */
async function photographOtherPages(page: Page): Promise<void> {
  const photograph = async (name: string, whenShown: string, height: number): Promise<void> => {
    await page.setViewportSize({ width: 1280, height });
    await page.waitForSelector(whenShown);
    await page.screenshot({ path: `${images}${name}.png` });
  };
  await page.press('.row:has-text("search-api")', 'w');
  await photograph('story', 'text=Send it again', 600);
  await page.keyboard.press('s');
  await page.fill('[name=comment]', 'Rebuilding the index, OPS-412');
  await page.fill('[name=owner]', 'nina');
  await photograph('silence', '.silence-impact:has-text("12 alerts")', 720);
  await page.goto(new URL('/delivery', page.url()).href);
  await photograph('delivery', '.delivery-letters ~ .delivery-ledger tbody', 550);
}

const stage = new Stage();
try {
  const replicas = await startShop(stage);
  await beginIncident(replicas);
  mkdirSync(images, { recursive: true });
  const browser = await startBrowser(stage);
  for (const colorScheme of ['light', 'dark'] as const) {
    const page = await browser.newPage({
      colorScheme,
      deviceScaleFactor: 1.25,
      viewport: { width: 1280, height: 450 },
    });
    await page.goto(replicaAt(replicas, 0).url);
    await page.waitForSelector('.row .failed');
    await page.waitForSelector('.row:has-text("BackupMissing") .notified');
    await page.screenshot({ path: `${images}now-${colorScheme}.png` });
    if (colorScheme === 'light') await photographOtherPages(page);
  }
} finally {
  await stage.end();
}
