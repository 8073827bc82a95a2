import { chmodSync } from 'node:fs';
import { expect, it } from 'vitest';
import { startBrowser } from '../support/browser.ts';
import { hasPostgres } from '../support/database.ts';
import { has, HOST, stageOfTest } from '../support/processes.ts';
import { OFFSETS, startDemo } from './start.ts';

it.skipIf(!hasPostgres() || !has('chromium'))(
  'runs on PostgreSQL, and the console shows the likely cause and the failing receiver',
  async (context) => {
    const stage = stageOfTest(context);
    // As root, the database runs as another user, who must be able to enter the folder.
    chmodSync(stage.dir, 0o711);
    const demo = await startDemo(stage, OFFSETS.system, 'auto');
    expect(demo.log()).toContain('state in PostgreSQL');
    const page = await (await startBrowser(stage)).newPage();
    await page.goto(`http://${HOST}:${3_000 + OFFSETS.system}`);
    for (const text of ['Likely cause', '50 other alerts', '1 failing receiver'])
      await page.waitForSelector(`text=${text}`, { timeout: 120_000 });
  },
);

it('has a cluster that tocsin doctor calls healthy once the receiver is repaired', async (context) => {
  const stage = stageOfTest(context);
  const demo = await startDemo(stage, OFFSETS.system);
  demo.press('c');
  const url = `http://${HOST}:${3_000 + OFFSETS.system}`;
  const doctor = await stage.tocsin('doctor', '--strict', '--wait=1m', `--url=${url}`);
  expect(doctor.out).toMatch(/schedulers and 3 cluster ports: the cluster is healthy/);
});
