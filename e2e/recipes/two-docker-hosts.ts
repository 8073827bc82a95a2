/** Follows docs/operations/two-docker-hosts.md. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { condaProgram } from '@tocsin/tools/conda-programs';
import { servicesOf, type Project } from '../deploy/compose.ts';
import { rootDir, step } from '../install/isolation.ts';
import { Terminal } from '../manual/page.ts';
import type { Stage } from '../support/processes.ts';
import { Platform, type Machine } from './platform.ts';

const PAGE = 'two-docker-hosts.md';

export async function checkTwoDockerHosts(stage: Stage): Promise<void> {
  const platform = await Platform.start(stage, 'config');
  cpSync(join(rootDir, 'deploy/two-docker-hosts/compose.yml'), join(stage.dir, 'compose.yml'));
  const terminal = new Terminal(stage);
  terminal.define('docker', `exec ${condaProgram('docker-compose')} config --format=json`);
  await terminal.follow(PAGE, 'Prepare the files');
  const services = servicesOf(JSON.parse(await terminal.follow(PAGE, 'Start it')) as Project);

  const start = async (number: number): Promise<Machine> => {
    // Every Docker host has this bridge, with the same addresses.
    const networks = { [`docker${number}`]: '172.17.0.2', lan: `10.0.0.1${number}` };
    const host = platform.addMachine(`host-${number}`, networks, () => ({}), 1);
    const mounts = { '/etc/tocsin': join(stage.dir, 'config') };
    for (const { name, command, environment } of services)
      await platform.run(host, { name, command, env: environment, mounts });
    for (const { healthcheck } of services) await platform.untilHealthy(host, healthcheck);
    return host;
  };
  const hosts = [await start(1), await start(2)];

  await step('the machines notify once', async () => {
    await platform.untilMembers(hosts);
    await Promise.all([platform.post('WithBoth', hosts), platform.raiseAlarm(1)]);
    await platform.untilDoctorPasses(hosts);
    await platform.expectNoDuplicates(hosts);
  });
  await step('each notifies while they cannot reach each other', async () => {
    platform.setIsolated(hosts, true, 1);
    await platform.post('WhileApart', hosts, { count: 2 });
    platform.setIsolated(hosts, false, 1);
  });
  await step('the first machine fails', async () => {
    platform.fail(await platform.untilMembers(hosts));
    await Promise.all([
      platform.post('WithOne', [...platform.machines], { port: 3000 }),
      platform.raiseAlarm(2),
    ]);
    await platform.expectNoDuplicates(hosts);
  });
}
