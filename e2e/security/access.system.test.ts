/**
 * Goal: people sign in at the console service and see and change only what their role allows, also after the replica
 * that served them was killed. Programs use tokens, and an admin finds all of it in the audit trail.
 * Method: Chromium, a real OpenID provider, the console service, a scheduler and two alertmanagers with one security file.
 */
import { mkdirSync } from 'node:fs';
import type { Page } from 'playwright-core';
import { expect, it } from 'vitest';
import { CLIENT_SECRET, startOpenIdServer } from '../support/openid-server.ts';
import { openTab, screenProblems, startBrowser } from '../support/browser.ts';
import { planCluster, replicaAt, startReplica, type Replica } from '../support/cluster.ts';
import { incidentAlerts } from '../support/incident.ts';
import { HOST, freePort, has, stageOfTest, type Stage } from '../support/processes.ts';

const CONFIG = `route: {receiver: chat, group_by: [alertname, service]}
receivers: [{name: chat}]
inhibit_rules: [{source_matchers: [alertname=PostgresPrimaryDown], target_matchers: [depends_on=orders-db]}]`;

const securityOf = (
  issuer: string,
): string => `oidc: {issuer: '${issuer}', client_id: tocsin, client_secret_file: oidc}
tokens: [{name: robot, hash_file: tokens/robot, role: admin}]
grants:
- {groups: [team-network], role: responder, tenants: ['', payments], matchers: ['team="network"']}
`;

interface Company {
  readonly url: string;
  readonly schedulerUrl: string;
  readonly token: string;
  readonly security: string;
  readonly replicas: readonly Replica[];
}

async function startCompany(stage: Stage): Promise<Company> {
  const address = `${HOST}:${await freePort()}`;
  const url = `http://${address}`;
  const provider = await startOpenIdServer(url);
  stage.onEnd(() => provider.stop());
  const { out: token } = await stage.tocsin(
    'token',
    'create',
    'robot',
    `--hash-file=${stage.dir}/tokens/robot`,
  );
  const security = securityOf(provider.issuer);
  stage.file('oidc', CLIENT_SECRET);
  mkdirSync(`${stage.dir}/tenants`);
  const config = stage.file('tenants/payments.yml', CONFIG);
  const shared = [
    `--security.file=${stage.file('security.yml', security)}`,
    `--cluster.secret-file=${stage.file('secret', Buffer.alloc(32, 'test').toString('base64'))}`,
    `--web.external-url=${url}`,
  ];
  const plans = await planCluster(['tocsin', 'tocsin']);
  const replicas = await Promise.all(
    plans.map((plan) =>
      startReplica(stage, plan, plans, config, [...shared, `--tenants.path=${stage.dir}/tenants`]),
    ),
  );
  const scheduler = `${HOST}:${await freePort()}`;
  await stage.app('scheduler', 'scheduler', [
    ...shared,
    `--http.listen-address=${scheduler}`,
    `--storage.path=${stage.dir}/scheduler`,
    `--datasource.file=${stage.file('sources.yml', 'datasources: [{name: a, type: testdata}]')}`,
  ]);
  await stage.app('console', 'console', [
    `--scheduler.url=http://${scheduler}`,
    ...shared,
    `--web.listen-address=${address}`,
    ...replicas.map((each) => `--alertmanager.url=${each.url}`),
  ]);
  return { url, schedulerUrl: `http://${scheduler}`, token: token.trim(), security, replicas };
}

async function signIn(page: Page, login: string): Promise<void> {
  await page.getByRole('link', { name: 'Sign in' }).click();
  await page.fill('[name=login]', login);
  await page.keyboard.press('Enter');
}

/** An alertmanager on a network without a login works, but says so. */
async function seeTheBanner(stage: Stage, page: Page): Promise<void> {
  const port = await freePort();
  await stage.app('open', 'alertmanager', [
    `--config.file=${stage.file('open.yml', CONFIG)}`,
    `--storage.path=${stage.dir}/open`,
    `--web.listen-address=:${port}`,
    '--cluster.listen-address=',
  ]);
  await page.goto(`http://${HOST}:${port}`);
  expect(await page.innerText('.access-banner')).toContain('Anyone on the network');
  expect(await screenProblems(page, 'open')).toEqual([]);
}

it.skipIf(!has('chromium'))(
  'a responder signs in, and works only with the alerts of the own team',
  async (context) => {
    const stage = stageOfTest(context);
    const [{ replicas, schedulerUrl, security, token, url }, browser] = await Promise.all([
      startCompany(stage),
      startBrowser(stage),
    ]);
    const post = { method: 'POST', body: JSON.stringify(incidentAlerts()) };
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
    expect((await fetch(`${url}/api/v2/alerts`, post)).status).toBe(401);
    expect((await fetch(`${url}/api/v2/alerts`, { ...post, headers })).status).toBe(200);
    expect((await fetch(`${replicaAt(replicas, 0).url}/metrics`)).status).toBe(401);

    expect((await fetch(`${url}/api/v1/tocsin/events`)).status).toBe(401);

    // A link from a message survives the sign-in.
    const { page, pageErrors } = await openTab(browser);
    await page.goto(`${url}/?suppressed=true`);
    await page.waitForSelector('text=Sign in to see alerts');
    expect(await screenProblems(page, 'sign-in')).toEqual([]);
    await signIn(page, 'ann+team-network');
    await page.waitForSelector('.row .name');
    expect(page.url()).toBe(`${url}/?suppressed=true`);
    expect(await page.locator('.row .name').allInnerTexts()).toEqual([
      'HighErrorRate',
      'CertificateExpiresSoon',
    ]);
    await page.click('.account-button');
    expect(await page.innerText('#account')).toMatch(/ann@example.org[^]*Responder for team="network"/);
    expect(await screenProblems(page, 'account')).toEqual([]);
    await page.keyboard.press('Escape');

    // No screen makes a request that is refused, and the drawer adds the matcher of the grant.
    await page.press('.row:has-text("HighErrorRate")', 'w');
    await page.waitForSelector('.answer');
    await page.click('main >> text=I take it');
    await page.waitForSelector('main:has-text("ann@example.org")');
    for (const name of ['Delivery', 'Cluster', 'Lab', 'Rules', 'Handover', 'Silences']) {
      await page.click(`.places >> text=${name}`);
      await page.waitForSelector(`main:has(h1:text("${name}")):not(:has(.loading))`);
    }
    await page.goto(`${url}/silences?silence=${encodeURIComponent('{alertname="HighErrorRate"}')}`);
    await page.waitForSelector('dialog[open]:has-text("12 alerts")');
    await page.keyboard.insertText('Rolling back');
    await page.keyboard.press('Enter');
    await page.waitForSelector('tr:has-text("ann@example.org"):has-text("network")');
    expect(pageErrors).toEqual([]);

    await replicaAt(replicas, 0).process.kill();
    await page.selectOption('[aria-label=Tenant]', 'payments');
    await page.waitForSelector('text=No alert has arrived yet');
    await page.click('.brand');
    expect(page.url()).toBe(`${url}/?tenant=payments`);
    await page.selectOption('[aria-label=Tenant]', '');
    await page.waitForSelector('.row .name');

    await page.context().clearCookies();
    await page.waitForSelector('text=Your session has ended');
    await signIn(page, 'bob+guests');
    await page.waitForSelector('text=You have no role yet');
    stage.file('security.yml', `${security}- {groups: [guests], role: viewer}\n`);
    await page.waitForSelector('.headline:has-text("PostgresPrimaryDown")');
    expect(await page.innerText('.headline .actions')).not.toMatch(/Silence|take/);
    await page.click('.account-button');
    const cookie = (await page.context().cookies()).map(({ name, value }) => `${name}=${value}`).join('; ');
    const withCopy = (): Promise<number[]> =>
      Promise.all(
        [url, replicaAt(replicas, 1).url, schedulerUrl].map(
          async (each) => (await fetch(`${each}/metrics`, { headers: { cookie } })).status,
        ),
      );
    // The alertmanager has tenants in which this person has no role.
    await expect.poll(withCopy, { timeout: 60_000, interval: 500 }).toEqual([200, 403, 200]);
    await page.click('text=Sign out');
    await page.waitForSelector('text=Sign in to see alerts');
    await expect.poll(withCopy, { timeout: 60_000, interval: 500 }).toEqual([401, 401, 401]);

    await seeTheBanner(stage, page);

    const audit = async (): Promise<string> =>
      (await stage.tocsin('audit', `--url=${url}`, `--token-file=${stage.file('token', token)}`)).out;
    await expect
      .poll(audit, { timeout: 60_000, interval: 1_000 })
      .toMatch(/bob@example.org \(oidc\) +127\S+ +sign-out[^]*sign-in/);
  },
  300_000,
);
