/**
 * @module e2e/recipes/platform
 *
 * What breaks alerting on a platform is its network: which addresses a container has, which of them others can
 * reach, and when a name lists it. A recipe builds that network from these parts, inside the namespaces of
 * `install/isolation.ts`, and starts the unchanged commands of its files in our image.
 */
import { deepEqual, equal } from 'node:assert/strict';
import { chmodSync, cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { buildImages, type Image } from '../install/image.ts';
import { BRIDGE_MAC, rootDir, run } from '../install/isolation.ts';
import type { Texts } from '../install/kubernetes/api.ts';
import { firing } from '../support/alerts.ts';
import { PEER_TIMEOUT_MS } from '../support/cluster.ts';
import { untilAllDecided } from '../support/decisions.ts';
import { programs, until, type CommandResult, type Stage } from '../support/processes.ts';
import type { Seen } from '../support/sink.ts';

/** The test, the sink and Prometheus have this address. All machines reach it by their default route. */
export const OUTSIDE = '192.0.2.1';
const SINK = `http://${OUTSIDE}:9080`;
const HOSTS_BYTES = 2_048;

export interface Container {
  readonly name: string;
  /** The default is `tocsin`. */
  readonly image?: string;
  readonly command: readonly string[];
  readonly env?: Texts;
  /** The folder for each path in the container. Without one, /data is empty. */
  readonly mounts?: Texts;
}

/** A network namespace: a machine, a task or a pod. */
export interface Machine {
  readonly name: string;
  /** Its host name resolves to this address, and the test reaches it there. */
  readonly address: string;
  /** Returns the names that it can resolve, each with its addresses. */
  readonly dns: () => Readonly<Record<string, readonly string[]>>;
}

export class Platform {
  readonly #stage: Stage;
  /** The machines that have not failed. */
  readonly machines: Set<Machine> = new Set();
  readonly #images: Readonly<Record<string, Image>>;
  readonly #bridges = new Set<string>();
  /** How many notifications of each alert the sink must have. */
  readonly #expected: Record<string, number> = {};

  private constructor(stage: Stage) {
    this.#stage = stage;
    this.#images = buildImages(stage);
  }

  /** Starts the sink and a Prometheus that scrapes it. The user's files are in `folder`, below that of the stage. */
  static async start(stage: Stage, folder = '.'): Promise<Platform> {
    writeFileSync('/proc/sys/net/ipv4/ip_forward', '0');
    run('ip', 'address', 'add', OUTSIDE, 'dev', 'lo');
    const files = {
      'alertmanager.yml': 'alertmanager.yml',
      'datasources.yml': 'datasources.yml',
      'rules.yml': 'rules-scheduler.yml',
    };
    for (const [name, source] of Object.entries(files))
      cpSync(join(rootDir, 'deploy/config', source), join(stage.dir, folder, name));
    const scrape = `scrape_configs: [{job_name: sink, scrape_interval: 1s, static_configs: [{targets: ['${OUTSIDE}:9080']}]}]`;
    const flags = [
      `--config.file=${stage.file('prometheus.yml', scrape)}`,
      `--storage.tsdb.path=${stage.dir}/prometheus`,
      '--web.enable-lifecycle',
    ];
    await stage.run('prometheus', programs.prometheus, flags, '');
    await stage.app('sink', 'cli', ['sink', `--listen=${OUTSIDE}:9080`]);
    return new Platform(stage);
  }

  /**
   * `networks` has the address of the machine in each network, by the name of the network. All have 24-bit prefixes.
   * `main` is the index of the one with the machine's own address. The default route leads through the last one. Nothing is routed between networks.
   */
  addMachine(name: string, networks: Texts, dns: Machine['dns'] = () => ({}), main = 0): Machine {
    const addresses = Object.values(networks);
    const own = addresses[main] ?? '';
    const gatewayOf = (address = ''): string => address.replace(/\d+$/, '1');
    const ip = (line: string): string => run('ip', ...line.split(' '));
    ip(`netns add ${name}`);
    ip(`-n ${name} link set lo up`);
    for (const [index, [network, address]] of Object.entries(networks).entries()) {
      if (!this.#bridges.has(network)) {
        this.#bridges.add(network);
        ip(`link add name ${network} address ${BRIDGE_MAC} up type bridge`);
        ip(`address add ${gatewayOf(address)}/24 dev ${network}`);
      }
      ip(`link add name ${own}.${index} master ${network} up type veth peer name eth${index} netns ${name}`);
      ip(`-n ${name} address add ${address}/24 dev eth${index}`);
      ip(`-n ${name} link set eth${index} up`);
    }
    ip(`-n ${name} route add default via ${gatewayOf(addresses.at(-1))}`);
    const machine = { name, address: own, dns };
    this.machines.add(machine);
    this.#stage.file(`${name}.hosts`, '');
    this.updateDns();
    return machine;
  }

  updateDns(): void {
    for (const { name, address, dns } of this.machines) {
      const names = {
        localhost: ['127.0.0.1'],
        [name]: [address],
        sink: [OUTSIDE],
        prometheus: [OUTSIDE],
        ...dns(),
      };
      const lines = Object.entries(names).flatMap(([host, all]) => all.map((each) => `${each} ${host}\n`));
      // The file is not emptied first, so that no lookup finds it empty.
      writeFileSync(join(this.#stage.dir, `${name}.hosts`), lines.join('').padEnd(HOSTS_BYTES, '\n'), {
        flag: 'r+',
      });
    }
  }

  /** Returns a new folder that containers can write to, with the given files. */
  folder(name: string, files: Texts = {}): string {
    const folder = join(this.#stage.dir, 'volumes', name);
    mkdirSync(folder, { recursive: true });
    chmodSync(folder, 0o777);
    for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), text);
    return folder;
  }

  /** Returns the text of a file. A relative path begins in the folder of the stage. */
  read(path: string): string {
    return readFileSync(resolve(this.#stage.dir, path), 'utf8');
  }

  /** Starts a container and waits until `ready` is in its log. */
  async run(machine: Machine, container: Container, ready: string | RegExp = 'Listening on'): Promise<void> {
    const name = `${machine.name}-${container.name}`;
    await this.#stage.run(name, 'ip', this.#arguments(machine, container), ready);
  }

  /** Runs a container until it ends. */
  call(machine: Machine, container: Container): Promise<CommandResult> {
    return this.#stage.call('ip', this.#arguments(machine, container));
  }

  /** Runs a health check until it passes. */
  async untilHealthy(machine: Machine, command: readonly string[]): Promise<void> {
    const args = this.#arguments(machine, { name: 'health', command });
    await until(`${machine.name} passes ${command.join(' ')}`, async () =>
      (await this.#stage.call('ip', args)).code === 0 ? true : undefined,
    );
  }

  /** Counting is not enough: members that cannot be reached are listed, too, and receivers hide most duplicates. */
  untilDoctorPasses(alertmanagers: readonly Machine[]): Promise<void> {
    const urls = alertmanagers.map(({ address }) => `--url=http://${address}:9093`);
    return this.untilHealthy(alertmanagers[0] as Machine, ['tocsin', 'doctor', ...urls]);
  }

  #arguments(machine: Machine, container: Container): readonly string[] {
    const { name, image = 'tocsin', command, env = {}, mounts = {} } = container;
    const { root, entrypoint, workdir, env: imageEnv } = this.#images[image] as Image;
    const folders = { '/data': this.folder(`${machine.name}-${name}`), ...mounts };
    for (const path of Object.keys(folders)) mkdirSync(root + path, { recursive: true });
    const script = [
      `hostname ${machine.name}`,
      `mount --bind ${this.#stage.dir}/${machine.name}.hosts ${root}/etc/hosts`,
      ...Object.entries(folders).map(([path, source]) => `mount --bind ${source} ${root}${path}`),
      `mount -o remount,bind,ro ${root}`,
      `exec unshare --root=${root} --wd=${workdir} --setuid=1000 --setgid=1000 env -i "$@"`,
    ].join('\n');
    // Only this differs from the recipes. It shortens the wait until no duplicate can come any more.
    const variables = Object.entries({ ...env, TOCSIN_CLUSTER_PEER_TIMEOUT: `${PEER_TIMEOUT_MS}ms` });
    const words = [...imageEnv, ...variables.map((pair) => pair.join('=')), ...entrypoint, ...command];
    return ['netns', 'exec', machine.name, 'unshare', '--uts', 'sh', '-ec', script, 'sh', ...words];
  }

  /** Drops or passes the packets between these machines in their network with this index. The test still reaches them. */
  setIsolated(machines: readonly Machine[], isIsolated: boolean, network: number): void {
    for (const { address } of machines)
      run('bridge', 'link', 'set', 'dev', `${address}.${network}`, 'isolated', isIsolated ? 'on' : 'off');
  }

  /** Ends machines like a power failure: no connection is closed, and no packet is answered. */
  fail(...machines: readonly Machine[]): void {
    for (const machine of machines) {
      run('ip', '-n', machine.name, 'link', 'set', 'group', 'default', 'down');
      const pids = run('ip', 'netns', 'pids', machine.name).match(/\d+/g) ?? [];
      for (const pid of pids) process.kill(Number(pid), 'SIGKILL');
      this.machines.delete(machine);
    }
  }

  /** Waits until these alertmanagers are the only members, and returns the one that would send first. */
  async untilMembers(alertmanagers: readonly Machine[]): Promise<Machine> {
    const count = alertmanagers.length;
    const named = await Promise.all(
      alertmanagers.map((machine) =>
        until(`${machine.name} has ${count} members`, async () => {
          const { cluster } = (await (
            await fetch(`http://${machine.address}:9093/api/v2/status`)
          ).json()) as {
            cluster: { name: string; status: string; peers: readonly object[] };
          };
          return cluster.status === 'ready' && cluster.peers.length === count
            ? { ...cluster, machine }
            : undefined;
        }),
      ),
    );
    return named.reduce((first, each) => (each.name < first.name ? each : first)).machine;
  }

  /** Posts a new alert to these machines, and waits for `count` notifications of it. */
  async post(
    alertname: string,
    machines: readonly Machine[],
    { port = 9093, count = 1 } = {},
  ): Promise<void> {
    const body = JSON.stringify([firing(alertname)]);
    for (const { address } of machines) {
      const headers = { 'content-type': 'application/json' };
      equal(
        (await fetch(`http://${address}:${port}/api/v2/alerts`, { method: 'POST', headers, body })).status,
        200,
      );
    }
    await this.#untilNotified(alertname, count);
  }

  /** Makes the rule of the schedulers fire with a new label, and waits for the notification. */
  async raiseAlarm(alarm: number): Promise<void> {
    await fetch(`${SINK}/alarm/${alarm}`, { method: 'POST' });
    await this.#untilNotified(`AlarmSeenByScheduler{alarm=${alarm}}`, 1);
  }

  /** Waits until these alertmanagers have had their turn, unless they have failed, and then counts the notifications of all alerts. */
  async expectNoDuplicates(alertmanagers: readonly Machine[]): Promise<void> {
    const running = alertmanagers.filter((machine) => this.machines.has(machine));
    await untilAllDecided(running.map(({ address }) => ({ url: `http://${address}:9093` })));
    deepEqual(await countNotifications(), this.#expected);
  }

  async #untilNotified(alert: string, count: number): Promise<void> {
    this.#expected[alert] = count;
    await until(
      `${alert} is notified`,
      async () => ((await countNotifications())[alert] ?? 0) >= count || undefined,
      90_000,
    );
  }
}

/** Returns how many notifications the sink has of each firing alert. */
export async function countNotifications(): Promise<Readonly<Record<string, number>>> {
  const seen = (await (await fetch(`${SINK}/notifications`)).json()) as readonly Seen[];
  const counts: Record<string, number> = {};
  for (const alert of seen.flatMap((each) => each.firing)) counts[alert] = (counts[alert] ?? 0) + 1;
  return counts;
}
