/** Follows docs/operations/two-kubernetes-clusters.md. Schedulers and consoles stay in their cluster, and are left out. */
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { condaProgram } from '@tocsin/tools/conda-programs';
import { rootDir, step } from '../install/isolation.ts';
import { Terminal } from '../manual/page.ts';
import type { Stage } from '../support/processes.ts';
import { containerOf, manifestsIn, type Manifest } from './manifests.ts';
import { Platform, type Machine } from './platform.ts';

const CLUSTERS = ['east', 'west'];

export async function checkTwoKubernetesClusters(stage: Stage): Promise<void> {
  const platform = await Platform.start(stage);
  symlinkSync(join(rootDir, 'deploy'), join(stage.dir, 'deploy'));
  const config = platform.read('alertmanager.yml');
  stage.file('values.yaml', JSON.stringify({ config, receivers: { autoscaling: { enabled: false } } }));
  // These commands add the objects to a file with the name of the context.
  const terminal = new Terminal(stage);
  const collect = 'exec >> "$2"; echo ---; shift 2;';
  terminal.define('helm', `${collect} shift; exec ${condaProgram('helm')} template --no-hooks "$@"`);
  terminal.define(
    'kubectl',
    `${collect} [ "$1" != apply ] || exec cat "$3"; exec ${condaProgram('kubectl')} "$@" --dry-run=client -o yaml`,
  );
  await terminal.follow('two-kubernetes-clusters.md', 'Install it');

  const pods = (prefix: string): readonly Machine[] =>
    [...platform.machines].filter(({ name }) => name.startsWith(prefix));
  const addresses = (prefix: string): readonly string[] => pods(prefix).map(({ address }) => address);
  const alertmanagers = (cluster: string): readonly Machine[] => pods(`${cluster}-tocsin-alertmanager`);
  const install = async (cluster: string, index: number): Promise<void> => {
    const manifests = manifestsIn(platform.read(cluster));
    const dns: Machine['dns'] = () => ({
      nats: addresses(`${cluster}-nats`),
      'tocsin-receivers': addresses(`${cluster}-tocsin-receivers`),
      'tocsin-alertmanager': addresses(`${cluster}-tocsin-alertmanager`),
      'nats.east.example.org': ['10.9.0.2'],
      'nats.west.example.org': ['10.9.0.3'],
    });
    for (const workload of ['nats', 'tocsin-receivers', 'tocsin-alertmanager']) {
      const { spec } = manifests.find(
        ({ kind, metadata }) => /Deployment|StatefulSet/.test(kind) && metadata.name === workload,
      ) as Manifest;
      for (let replica = 0; replica < spec.replicas; replica++) {
        const address = `10.${index}.0.${pods(cluster).length + 2}`;
        const balancers = workload === 'nats' ? { balancers: `10.9.0.${index + 2}` } : {};
        const pod = platform.addMachine(
          `${cluster}-${workload}-${replica}`,
          { [cluster]: address, ...balancers },
          dns,
        );
        const container = containerOf(platform, pod, spec.template.spec, manifests);
        await platform.run(pod, container, /Listening (on|for client)/);
      }
    }
  };
  await Promise.all(CLUSTERS.map(install));
  const all = CLUSTERS.flatMap(alertmanagers);

  await step('the clusters notify once', async () => {
    await platform.untilMembers(all);
    await Promise.all([
      platform.post('InBoth', all),
      ...CLUSTERS.map((cluster) => platform.post(`In${cluster}`, alertmanagers(cluster))),
    ]);
    await platform.untilDoctorPasses(alertmanagers('east'));
    await platform.expectNoDuplicates(all);
  });
  await step('each notifies once while they cannot reach each other', async () => {
    const servers = CLUSTERS.flatMap((cluster) => pods(`${cluster}-nats`));
    platform.setIsolated(servers, true, 1);
    await platform.post('WhileApart', all, { count: 2 });
    platform.setIsolated(servers, false, 1);
  });
  const [first = ''] = (await platform.untilMembers(all)).name.split('-');
  await step('each notifies once without the NATS server of the first alertmanager', async () => {
    platform.fail(...pods(`${first}-nats`));
    await platform.post('WithoutNats', all, { count: 2 });
    await platform.expectNoDuplicates(all);
  });
  await step('its whole cluster fails', async () => {
    platform.fail(...pods(first));
    await platform.post('WithOne', CLUSTERS.flatMap(alertmanagers));
    await platform.expectNoDuplicates(all);
  });
}
