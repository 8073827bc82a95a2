/** Follows docs/operations/swarm.md on three nodes. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { condaProgram } from '@tocsin/tools/conda-programs';
import { parse } from 'yaml';
import { rootDir, step } from '../install/isolation.ts';
import type { Texts } from '../install/kubernetes/api.ts';
import { Terminal } from '../manual/page.ts';
import type { Stage } from '../support/processes.ts';
import { Platform, type Machine } from './platform.ts';

/** The output of `docker stack config`. */
interface Stack {
  readonly services: Readonly<Record<string, Service>>;
  readonly secrets: Readonly<Record<string, { readonly file: string }>>;
}
interface Service {
  readonly command: readonly string[];
  readonly hostname?: string;
  readonly environment?: Texts;
  readonly secrets: readonly { readonly source: string }[];
  readonly deploy: { readonly replicas: number };
}
interface Task {
  readonly service: string;
  readonly node: number;
  readonly machine: Machine;
  isHealthy: boolean;
}

const HEALTH_CHECK = ['/opt/tocsin/healthy.sh'];

export async function checkSwarm(stage: Stage): Promise<void> {
  const platform = await Platform.start(stage);
  cpSync(join(rootDir, 'deploy/swarm/stack.yml'), join(stage.dir, 'stack.yml'));
  const terminal = new Terminal(stage);
  terminal.define('docker', `exec ${condaProgram('docker')} stack config "$3" "$4"`);
  await terminal.follow('swarm.md', 'Prepare the files');
  const stack = parse(await terminal.follow('swarm.md', 'Deploy it')) as Stack;

  const tasks: Task[] = [];
  const machinesOf = (name: string): readonly Machine[] =>
    tasks.filter(({ service, isHealthy }) => service === name && isHealthy).map(({ machine }) => machine);
  const dns: Machine['dns'] = () =>
    Object.fromEntries(
      Object.keys(stack.services).map((name) => [
        `tasks.${name}`,
        machinesOf(name).map(({ address }) => address),
      ]),
    );
  const start = async (service: string, slot: number): Promise<Task> => {
    const template = JSON.stringify(stack.services[service]);
    const {
      command,
      hostname,
      environment = {},
      secrets,
    } = JSON.parse(template.replaceAll('{{.Task.Slot}}', String(slot))) as Service;
    const number = platform.machines.size + 2;
    // Each node has its own docker_gwbridge, with the default route.
    const networks = { overlay: `10.0.1.${number}`, [`gwbridge${slot}`]: `172.18.${slot}.${number}` };
    const machine = platform.addMachine(hostname ?? `${service}-${slot}`, networks, dns);
    const files = secrets.map(
      ({ source }) => [source, platform.read(stack.secrets[source]?.file ?? '')] as const,
    );
    const mounts = { '/run/secrets': platform.folder(`${service}-secrets`, Object.fromEntries(files)) };
    await platform.run(machine, { name: service, command, env: environment, mounts });
    return { service, node: slot, machine, isHealthy: false };
  };

  await step('all tasks start before DNS lists any of them', async () => {
    for (const [name, { deploy }] of Object.entries(stack.services))
      for (let slot = 1; slot <= deploy.replicas; slot++) tasks.push(await start(name, slot));
    for (const task of tasks) {
      await platform.untilHealthy(task.machine, HEALTH_CHECK);
      task.isHealthy = true;
      platform.updateDns();
    }
  });
  await step('alerts of the first seconds are notified once', async () => {
    await Promise.all([platform.post('AtTheStart', machinesOf('alertmanager')), platform.raiseAlarm(1)]);
  });
  await step('the node of the first alertmanager fails', async () => {
    const first = await platform.untilMembers(machinesOf('alertmanager'));
    await platform.untilDoctorPasses(machinesOf('alertmanager'));
    await platform.expectNoDuplicates(machinesOf('alertmanager'));
    const failing = tasks.filter(({ node }) => node === tasks.find(({ machine }) => machine === first)?.node);
    platform.fail(...failing.map(({ machine }) => machine));
    // DNS keeps the tasks of a failed node for a while.
    const consoles = machinesOf('console').filter((machine) => platform.machines.has(machine));
    await Promise.all([
      platform.post('WithoutANode', consoles.slice(0, 1), { port: 3000 }),
      platform.raiseAlarm(2),
    ]);
    await platform.expectNoDuplicates(machinesOf('alertmanager'));
  });
}
