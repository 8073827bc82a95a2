import { readYaml } from '@tocsin/runtime';
import { expect, it } from 'vitest';
import { TestAlertmanager } from '../testing/test-alertmanager.ts';

it('exports the running configuration in the format of Grafana, as YAML or JSON', async () => {
  const alertmanager = new TestAlertmanager({
    configuration: 'route: {receiver: hook, group_by: [a]}\nreceivers: [{name: hook}]\n',
    readDocument: readYaml,
    turn: () => new Promise((resolve) => setImmediate(resolve)),
  });
  await alertmanager.start();
  const path = '/api/v1/provisioning/policies/export';
  expect(await alertmanager.request('GET', path)).toMatchObject({
    status: 200,
    body: 'apiVersion: 1\npolicies:\n- orgId: 1\n  receiver: hook\n  group_by:\n  - a\n  continue: false\n',
  });
  const { body } = await alertmanager.request('GET', `${path}?format=json`);
  expect(body).toMatchObject({ policies: [{ receiver: 'hook' }] });
  expect(await alertmanager.request('GET', `${path}?format=hcl`)).toMatchObject({
    status: 400,
    body: expect.stringContaining('expected yaml or json'),
  });
  expect(await alertmanager.request('GET', '/api/v1/provisioning/others/export')).toMatchObject({
    status: 404,
  });
});
