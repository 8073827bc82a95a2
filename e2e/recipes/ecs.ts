/** Runs the task definition of docs/operations/ecs.md. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { rootDir, step } from '../install/isolation.ts';
import { Terminal } from '../manual/page.ts';
import { startReachableDatabase } from '../support/database.ts';
import type { Stage } from '../support/processes.ts';
import { OUTSIDE, Platform, type Machine } from './platform.ts';

interface ContainerDefinition {
  readonly name: string;
  readonly command: readonly string[];
  readonly environment: readonly { readonly name: string; readonly value: string }[];
  readonly secrets: readonly { readonly name: string; readonly valueFrom: string }[];
  readonly healthCheck: { readonly command: readonly string[] };
}

const readJson = (name: string): unknown =>
  JSON.parse(readFileSync(join(rootDir, 'deploy/ecs', name), 'utf8'));

export async function checkEcs(stage: Stage): Promise<void> {
  const platform = await Platform.start(stage);
  stage.file('database-url', `${await startReachableDatabase(stage, OUTSIDE)}\n`);

  const terminal = new Terminal(stage);
  terminal.define('aws', '[ "$2" != create-secret ] || install -D "${6#file://}" "secrets/$4"');
  await terminal.follow('ecs.md', 'Store the files');
  await terminal.follow('ecs.md', 'Deploy it');
  const { containerDefinitions } = readJson('task-definition.json') as {
    containerDefinitions: readonly ContainerDefinition[];
  };
  const { desiredCount } = readJson('service.json') as { desiredCount: number };

  /** The tasks that Cloud Map lists. */
  let healthy: readonly Machine[] = [];
  const dns: Machine['dns'] = () => ({ 'tocsin.alerting.internal': healthy.map(({ address }) => address) });
  const startTask = async (number: number): Promise<void> => {
    // The first interface of a Fargate task only leads to its metadata, and has the same address in all tasks.
    const networks = { [`metadata${number}`]: '169.254.172.2', vpc: `10.0.0.${number + 1}` };
    const task = platform.addMachine(`task-${number}`, networks, dns, 1);
    for (const { name, command, environment, secrets } of containerDefinitions) {
      const env = Object.fromEntries([
        ...environment.map((each) => [each.name, each.value] as const),
        ...secrets.map(
          (each) => [each.name, platform.read(each.valueFrom.replace(/.*:secret:/, 'secrets/'))] as const,
        ),
      ]);
      await platform.run(task, { name, command, env });
    }
    for (const { healthCheck } of containerDefinitions)
      await platform.untilHealthy(task, healthCheck.command.slice(1));
    healthy = [...healthy, task];
    platform.updateDns();
  };

  await step('the tasks find each other', async () => {
    await Promise.all(Array.from({ length: desiredCount }, (_, index) => startTask(index + 1)));
    await Promise.all([platform.post('AtTheStart', healthy), platform.raiseAlarm(1)]);
    await platform.untilDoctorPasses(healthy);
    await platform.expectNoDuplicates(healthy);
  });
  await step('the first task fails, and a load balancer passes an alert to one of the others', async () => {
    const first = await platform.untilMembers(healthy);
    platform.fail(first);
    healthy = healthy.filter((task) => task !== first);
    await Promise.all([platform.post('WithoutATask', healthy.slice(0, 1)), platform.raiseAlarm(2)]);
  });
  await step('an empty task replaces it', async () => {
    await startTask(desiredCount + 1);
    await platform.untilMembers(healthy);
    await platform.post('WithANewTask', healthy);
    await platform.expectNoDuplicates(healthy);
  });
}
