import { expect, it } from 'vitest';
import { addRule, addTeam, GROUPS, send } from '../support/edits.ts';
import { HOST, stageOfTest, until } from '../support/processes.ts';
import { freeOffset, startDemo } from './start.ts';

it('uses a new contact point, route and rule on all replicas without PostgreSQL, also after a restart', async (context) => {
  const stage = stageOfTest(context);
  const offset = await freeOffset();
  const at = (port: number): string => `http://${HOST}:${port + offset}`;
  const untilAllHaveThem = async (): Promise<void> => {
    for (const step of [0, 100, 200])
      for (const url of [`${at(9_093 + step)}/api/v2/status`, `${at(9_096 + step)}/api/v1/rules`])
        await until(`${url} has the edits`, async () => /warehouse/.exec(await send('GET', url))?.[0]);
  };
  const demo = await startDemo(stage, offset, 'files');
  expect(demo.log()).toContain('state in files');
  const answers = [
    ...(await addTeam(at(3_000), 'warehouse', `${at(9_080)}/hook`)),
    await addRule(at(3_000), 'LowStock', 'shop_items_in_stock < 10', 'warehouse'),
  ];
  for (const answer of answers) expect(answer).toMatch(/^202/);
  await demo.sees(/warehouse +firing +LowStock/);
  await untilAllHaveThem();

  // The replicas that have sent so far die, so others must evaluate the next rule and use the route.
  demo.press('as');
  for (const name of ['alertmanager-1', 'scheduler-1']) await demo.sees(new RegExp(`${name} is dead`));
  expect(await addRule(at(9_196), 'SlowDelivery', 'shop_delivery_days > 5', 'warehouse')).toMatch(/^202/);
  await demo.sees(/warehouse +firing +SlowDelivery/);
  expect(demo.log()).not.toContain('DUPLICATE');
  expect(await demo.stop('SIGINT')).toBe(0);

  await startDemo(stage, offset, 'files');
  await untilAllHaveThem();
  expect(await send('GET', at(9_096) + GROUPS)).toMatch(/LowStock.*SlowDelivery/s);
}, 300_000);
