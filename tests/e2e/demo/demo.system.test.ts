import { chmodSync, writeFileSync } from 'node:fs';
import type { Page } from 'playwright-core';
import { expect, it } from 'vitest';
import { openTab, screenDefects, startBrowser } from '../support/browser.ts';
import { hasPostgres } from '../support/database.ts';
import { has, HOST, stageOfTest } from '../support/processes.ts';
import { freeOffset, startDemo } from './start.ts';

it.skipIf(!hasPostgres() || !has('chromium'))(
  'runs on PostgreSQL, shows the likely cause, and lets a new user create a contact point, a route and a rule',
  async (context) => {
    const stage = stageOfTest(context);
    const offset = await freeOffset();
    // As root, the database runs as another user, who must be able to enter the folder.
    chmodSync(stage.dir, 0o711);
    const demo = await startDemo(stage, offset, 'auto');
    expect(demo.log()).toContain('state in PostgreSQL');
    const browser = await startBrowser(stage);
    const [{ page, pageErrors }, { page: colleague }] = [await openTab(browser), await openTab(browser)];
    const url = `http://${HOST}:${3_000 + offset}`;
    const ownRoutes = `${stage.dir}/.tocsin/demo/my-routes.yml`;
    writeFileSync(ownRoutes, 'receivers: [{ name: from-my-file }]');
    await demo.sees(/Your rules and routes are loaded/);
    await page.goto(url);
    for (const text of ['Likely cause', '50 other alerts', '1 failing receiver'])
      await page.waitForSelector(`text=${text}`, { timeout: 120_000 });

    await createContactPoint(page, `http://${HOST}:${9_080 + offset}/hook/hush`);
    await colleague.goto(`${url}/contact-points`);
    await editContactPointTogether(page, colleague);
    await addRouteTogether(page, colleague);
    await createRule(page);

    await open(page, 'Now');
    await page.getByText('LowStock').first().waitFor({ timeout: 120_000 });
    await demo.sees(/warehouse .*LowStock/);
    await open(page, 'Delivery');
    const sent = page.getByRole('row').filter({ hasText: 'warehouse' }).filter({ hasText: 'LowStock' });
    await sent.getByRole('button').first().click();
    await page.getByRole('dialog').getByText('Only 3 of umbrella are left').first().waitFor();
    await page.getByRole('dialog').getByText('Stock is low').first().waitFor();
    expect(pageErrors.filter((error) => !error.includes('status of 409'))).toEqual([]);

    writeFileSync(ownRoutes, 'receivers: [{ name: too-late }]');
    await demo.sees(/my-routes.yml is not loaded/);
    expect(await (await fetch(`${url}/api/v2/receivers`)).text()).toContain('warehouse');
  },
  600_000,
);

const open = (page: Page, name: string): Promise<void> =>
  page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name }).click();
const press = (page: Page, name: string): Promise<void> =>
  page.getByRole('button', { name, exact: true }).click();
const sees = (page: Page, text: string | RegExp): Promise<void> => page.getByText(text).first().waitFor();

async function sendTest(page: Page): Promise<void> {
  await press(page, 'Send a test');
  await page.getByRole('dialog').getByRole('button', { name: 'Send a test' }).click();
}

async function createContactPoint(page: Page, hook: string): Promise<void> {
  await open(page, 'Contact points');
  await sees(page, 'from-my-file');
  await page.getByRole('link', { name: 'New contact point' }).click();
  await page.getByLabel('Name', { exact: true }).first().fill('warehouse');
  await page.getByLabel('url (required)', { exact: true }).fill(hook.replace('hook', 'wrong'));
  await sendTest(page);
  await sees(page, /The test failed: .*404/);
  await page.getByLabel('url (required)', { exact: true }).fill(hook);
  await sendTest(page);
  await sees(page, 'warehouse accepted the test message');
  expect(await screenDefects(page, 'contact-point')).toEqual([]);
  await press(page, 'Save');
  await sees(page, 'warehouse is saved and loaded');
  expect(await screenDefects(page, 'contact-points')).toEqual([]);
}

/** The message at the end shows that the secret URL and the colleague's title have both survived. */
async function editContactPointTogether(page: Page, colleague: Page): Promise<void> {
  for (const each of [page, colleague]) {
    await each.getByRole('row', { name: 'warehouse' }).getByRole('link', { name: 'Edit' }).click();
    await each.getByText('More settings').click();
  }
  expect(await page.content()).not.toContain('hush');
  await page.getByLabel('maxAlerts').fill('20');
  await colleague.getByLabel('title', { exact: true }).fill('Stock is low');
  await press(colleague, 'Save');
  await sees(colleague, 'warehouse is saved and loaded');
  await press(page, 'Save');
  await sees(page, /title is now Stock is low/);
  expect(await screenDefects(page, 'contact-point-conflict')).toEqual([]);
  await press(page, 'Apply my changes to the new version');
  await press(page, 'Save');
  await page.getByRole('row', { name: 'warehouse' }).getByRole('link', { name: 'Edit' }).click();
  expect(await page.getByLabel('maxAlerts').inputValue()).toBe('20');
}

async function addRouteTogether(page: Page, colleague: Page): Promise<void> {
  const add = async (to: Page, team: string, receiver: string): Promise<void> => {
    const field = to.getByLabel('Routes', { exact: true });
    await field.fill(
      `${await field.inputValue()}  - matchers: [team="${team}"]\n    receiver: ${receiver}\n`,
    );
  };
  for (const each of [page, colleague]) await open(each, 'Lab');
  await page.getByLabel('Labels').fill('alertname=LowStock\nteam=warehouse');
  await add(page, 'warehouse', 'warehouse');
  await page.getByRole('figure', { name: 'What would change' }).getByText('receiver: warehouse').waitFor();
  await add(colleague, 'billing', 'shop-chat');
  await press(colleague, 'Save');
  await sees(colleague, 'The routes are saved and loaded');
  await press(page, 'Save');
  await page.getByRole('figure', { name: 'Saved in the meantime' }).getByText('billing').waitFor();
  // While the lab still computes, its answer is dimmed.
  await page.locator('[aria-busy=true]').first().waitFor({ state: 'detached' });
  expect(await screenDefects(page, 'lab-conflict')).toEqual([]);
  await add(page, 'billing', 'shop-chat');
  await press(page, 'Continue with my text');
  await press(page, 'Save');
  await sees(page, 'The routes are saved and loaded');

  await page.getByLabel('What to change').selectOption('New mute timing');
  await page.getByLabel('Name of the mute timing').fill('week ends/EU');
  await press(page, 'Save');
  await sees(page, 'week ends/EU is saved and loaded');
  await press(page, 'Delete');
  await press(page, 'Save the deletion');
  await sees(page, 'week ends/EU is deleted');
  await page.getByLabel('What to change').selectOption('New template');
  await page.getByLabel('Name of the template').fill('mine');
  await page.getByLabel('Template', { exact: true }).fill('{{ define "default.message" }}Dear team{{ end }}');
  await page.locator('.lab-messages').getByText('Dear team').filter({ visible: true }).first().waitFor();
  await page.getByLabel('Template', { exact: true }).fill('{{ define "mine" }}Dear team{{ end }}');
  await press(page, 'Save');
  await sees(page, 'mine is saved and loaded');
}

async function createRule(page: Page): Promise<void> {
  await open(page, 'Rules');
  await page.getByRole('link', { name: 'New rule' }).click();
  await sees(page, 'It queries the data source shop');
  await page.getByLabel('Name of the alert').fill('LowStock');
  const expression = page.getByRole('textbox', { name: 'Expression' });
  await expression.pressSequentially('shop_items');
  await page.getByRole('option', { name: 'shop_items_in_stock' }).click();
  await expression.pressSequentially(' < 10');
  await page.getByLabel('Fires after').fill('0s');
  await page.getByLabel('Evaluated every').fill('2s');
  await page.getByRole('group', { name: 'Labels' }).getByLabel('Name', { exact: true }).last().fill('team');
  await page.getByLabel('Value of team').fill('warehouse');
  await page.getByLabel('Value of summary').fill('Only {{ $value }} of {{ $labels.product }} are left');
  await press(page, 'Preview');
  await sees(page, '1 alert would fire');
  await sees(page, 'warehouse would be notified');
  const chart = page.getByRole('img', { name: /over time/ });
  await chart.waitFor();
  expect(await screenDefects(page, 'new-rule')).toEqual([]);
  await press(page, 'Save');
  await page.getByRole('heading', { name: 'LowStock', level: 1 }).waitFor();
  await sees(page, /2 series, threshold 10/);
  await chart.waitFor();
}

it('has a cluster that tocsin doctor calls healthy once the receiver is repaired', async (context) => {
  const stage = stageOfTest(context);
  const offset = await freeOffset();
  const demo = await startDemo(stage, offset);
  demo.press('c');
  const url = `http://${HOST}:${3_000 + offset}`;
  const doctor = await stage.tocsin('doctor', '--strict', '--wait=1m', `--url=${url}`);
  expect(doctor.out).toMatch(/schedulers and 3 cluster ports: the cluster is healthy/);
});
