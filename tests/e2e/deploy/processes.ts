/**
 * @module e2e/deploy/processes
 *
 * Starts the services of a set-up as plain processes on loopback, by their own commands and environments.
 * Only what the containers' network and disks would give is put in: `service:port` becomes the addresses of
 * all its replicas, a port listened on a free one, a folder one of this machine.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { startDatabase } from '../support/database.ts';
import {
  HOST,
  freePort,
  programs,
  until,
  type CommandResult,
  type Running,
  type Stage,
} from '../support/processes.ts';
import { composeDir, type Service } from './compose.ts';

interface Kind {
  /** Every port that it may listen on. */
  readonly ports: readonly number[];
  /** Flags that make it listen without being given. */
  readonly listens: Readonly<Record<string, number>>;
  /** Asked by the healthcheck of the image, which only our own apps run in. */
  readonly health?: number;
}

const upstream = {
  ports: [9093, 9094],
  listens: { 'web.listen-address': 9093, 'cluster.listen-address': 9094 },
} as const;
/** By the first word of the command, or the image of somebody else. */
const kinds: Readonly<Record<string, Kind>> = {
  alertmanager: { ...upstream, ports: [9093, 9094, 9095], health: 9093 },
  scheduler: {
    ports: [9096, 9097, 9194],
    listens: { 'web.listen-address': 9096, 'grpc.listen-address': 9097, 'cluster.listen-address': 9194 },
    health: 9096,
  },
  gateway: { ports: [3000], listens: { 'web.listen-address': 3000 }, health: 3000 },
  receivers: {
    ports: [9098, 9099],
    listens: { 'grpc.listen-address': 9098, 'web.listen-address': 9099 },
    health: 9099,
  },
  tocsin: { ports: [9080], listens: {}, health: 9080 },
  sh: { ports: [], listens: {} },
  'prom/prometheus': { ports: [9090], listens: { 'web.listen-address': 9090 } },
  'prom/alertmanager': upstream,
  redis: { ports: [6379, 26379], listens: {} },
};
const foreign: Readonly<Record<string, string>> = {
  'prom/prometheus': programs.prometheus,
  'prom/alertmanager': programs.alertmanager,
};
const healthy = fileURLToPath(new URL('../../../deploy/healthy.sh', import.meta.url));

interface Instance {
  readonly name: string;
  readonly service: Service;
  /** Under which it is found, alone or with others. */
  readonly hosts: readonly string[];
  readonly kind: string;
  /** Ports of this machine, by the port in the container. */
  readonly ports: ReadonlyMap<number, number>;
  readonly dir: string;
}

const kindOf = ({ image, command }: Service): string =>
  image === 'tocsin' ? (command[0] ?? '') : (image.split(':')[0] ?? '');

/** Starts the services, waits until they are ready, and runs verify.sh on them; `name` is what it calls them. */
export async function verifySetUp(
  stage: Stage,
  name: string,
  services: readonly Service[],
): Promise<CommandResult> {
  const database = await startDatabase(stage);
  const instances = await instancesOf(stage, services);
  const network = new Network(instances, database.url);
  for (const service of services) writeFiles(stage, service, network);
  const needed = Object.fromEntries(
    services.flatMap(({ dependsOn }) => dependsOn.map((each) => [each, true])),
  );
  const running = new Map<Instance, Running>();
  // One after the other: a dozen programs that start at once take longer than any limit on a busy machine.
  const inOrder = instances.toSorted(
    (a, b) => Number(b.service.name in needed) - Number(a.service.name in needed),
  );
  for (const instance of inOrder) running.set(instance, await start(stage, instance, network));
  for (const instance of instances) await untilHealthy(stage, instance);
  const victim = running.get(instances.find(({ kind }) => kind === 'alertmanager') as Instance);
  const consoleUrl = `http://${network.addresses('gateway', 3000)[0]}`;
  // The cluster is complete until the script kills a replica, so `tocsin doctor` must find nothing at that moment.
  const doctor = `'${process.execPath}' '${stage.script('cli')}' doctor --wait=1m --url=${consoleUrl} >&2`;
  return stage.call('env', [
    `SINK=http://${network.addresses('sink', 9080)[0]}`,
    `GATEWAY=${consoleUrl}`,
    `PROMETHEUS=http://${network.addresses('prometheus', 9090)[0]}`,
    `KILL_ONE=${doctor} && kill -9 ${victim?.pid}`,
    'sh',
    join(composeDir, 'verify.sh'),
    name,
  ]);
}

async function instancesOf(stage: Stage, services: readonly Service[]): Promise<readonly Instance[]> {
  const instances: Instance[] = [];
  for (const service of services.filter(({ image }) => !image.startsWith('postgres:'))) {
    const kind = kindOf(service);
    const known = kinds[kind];
    if (known === undefined) throw new Error(`${service.name}: nothing here runs ${kind}`);
    for (let index = 0; index < service.replicas; index++) {
      const ports = new Map<number, number>();
      for (const port of known.ports) ports.set(port, await freePort());
      const name = `${service.name}-${index}`;
      const dir = join(stage.dir, name);
      mkdirSync(dir);
      const hosts = [service.name, ...service.aliases];
      instances.push({ name, service, hosts, kind, ports, dir });
    }
  }
  return instances;
}

/** What names stand for. */
class Network {
  readonly #instances: readonly Instance[];
  readonly #databaseUrl: string;

  constructor(instances: readonly Instance[], databaseUrl: string) {
    this.#instances = instances;
    this.#databaseUrl = databaseUrl;
  }

  addresses(name: string, port: number): readonly string[] {
    return this.#instances
      .filter(({ hosts, ports }) => hosts.includes(name) && ports.has(port))
      .map(({ ports }) => `${HOST}:${ports.get(port)}`);
  }

  /** The text once for each combination of addresses: `--peer=a:1` of two replicas is two flags. */
  each(text: string): readonly string[] {
    if (text.startsWith('postgres://')) return [this.#databaseUrl];
    for (const [written, name = '', port] of text.matchAll(/(?:dns:\/\/\/)?\b([a-z][a-z0-9.-]*):(\d+)\b/g)) {
      const found = this.addresses(name, Number(port));
      if (found.length > 0) return found.flatMap((address) => this.each(text.replace(written, address)));
    }
    return [text];
  }

  /** Shell scripts and settings of Redis, which write addresses in ways of their own. */
  script(text: string, { ports, dir }: Instance): string {
    const first = (name: string, port: string, between: string): string =>
      (this.addresses(name, Number(port))[0] ?? `${name}:${port}`).replace(':', between);
    return text
      .replaceAll(/\$\(getent ahostsv4 (\w+) .*":(\d+)".*?\)/g, (_, name: string, port: string) =>
        this.addresses(name, Number(port)).join(' '),
      )
      .replaceAll(/-h (\w+) -p (\d+)/g, (_, name: string, port: string) => `-h ${first(name, port, ' -p ')}`)
      .replaceAll(/'port (\d+)'/g, (_, port: string) => `'port ${ports.get(Number(port))}' 'bind ${HOST}'`)
      .replaceAll(/\bredis (\d+)/g, (_, port: string) => first('redis', port, ' '))
      .replaceAll('/tmp/', `${dir}/`);
  }
}

const folderOf = (stage: Stage, service: Service): string => join(stage.dir, `files-${service.name}`);

/** The text with the folders of this machine instead of those in the container. */
function mounted(stage: Stage, service: Service, text: string): string {
  let local = text;
  for (const [at, volume] of service.mounts)
    local = local.replaceAll(
      `${at}/`,
      `${volume === '' ? folderOf(stage, service) : join(stage.dir, `volume-${volume}`)}/`,
    );
  return local;
}

/** What the service has mounted, with the addresses of this machine. */
function writeFiles(stage: Stage, service: Service, network: Network): void {
  const folder = folderOf(stage, service);
  mkdirSync(folder);
  for (const [name, text] of service.files) {
    const lines = text
      .replaceAll(
        /dns_sd_configs:\s+- names: \[(\w+)\]\s+type: A\s+port: (\d+)/g,
        (_, host: string, port: string) =>
          `static_configs: [{ targets: ${JSON.stringify(network.addresses(host, Number(port)))} }]`,
      )
      .split('\n')
      .map((line) => mounted(stage, service, line));
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), lines.flatMap((line) => network.each(line)).join('\n'));
  }
  for (const volume of service.mounts.values())
    if (volume !== '') mkdirSync(join(stage.dir, `volume-${volume}`), { recursive: true });
}

function start(stage: Stage, instance: Instance, network: Network): Promise<Running> {
  const { name, service, kind, ports, dir } = instance;
  const [program = '', ...rest] = service.command;
  if (program === 'sh' && service.image === 'tocsin') {
    const words = rest.map((word) =>
      mounted(stage, service, word).replace(/^tocsin /, `${process.execPath} ${stage.script('cli')} `),
    );
    const [check = '', ...args] = service.healthcheck.map((word) => mounted(stage, service, word));
    return stage.run(name, program, words, async () => {
      if ((await stage.call(check, args)).code !== 0) throw new Error('not healthy yet');
    });
  }
  if (program === 'sh' || program === 'redis-server') {
    const words = rest.map((word) => network.script(word, instance));
    const places = ['--port', String(ports.get(6379)), '--bind', HOST, '--dir', dir];
    return stage.run(name, program, program === 'sh' ? words : [...words, ...places], () =>
      Promise.resolve(),
    );
  }
  const given = (foreign[kind] === undefined ? rest : service.command)
    .map((word) => mounted(stage, service, word).replace(/=\/(?:prometheus|alertmanager)$/, `=${dir}`))
    .map((word) => word.replace(/=:(\d+)$/, (_, port: string) => `=${HOST}:${ports.get(Number(port))}`))
    .flatMap((word) => network.each(word));
  const listens = Object.entries(kinds[kind]?.listens ?? {})
    .filter(([flag]) => !given.some((word) => word.startsWith(`--${flag}=`)))
    .map(([flag, port]) => `--${flag}=${HOST}:${ports.get(port)}`);
  const args = [...given, ...listens];
  const theirs = foreign[kind];
  if (theirs !== undefined) {
    const url = `http://${HOST}:${ports.get(kinds[kind]?.ports[0] ?? 0)}/-/ready`;
    return stage.run(name, theirs, args, () => fetch(url));
  }
  const env = Object.fromEntries(
    Object.entries(service.environment).map(([key, value]) => [
      key,
      mounted(stage, service, value)
        .split(',')
        .flatMap((part) => network.each(part))
        .join(','),
    ]),
  );
  const app =
    program === 'tocsin' ? 'cli' : (program as 'alertmanager' | 'scheduler' | 'receivers' | 'gateway');
  return stage.app(name, app, args, { ...env, TOCSIN_STORAGE_PATH: dir });
}

async function untilHealthy(stage: Stage, { name, kind, ports }: Instance): Promise<void> {
  const port = kinds[kind]?.health;
  if (port === undefined) return;
  // The healthcheck of the image is a process of its own each time, so it is asked when it must say yes.
  await until(`${name} is ready`, async () => {
    const answer = await fetch(`http://${HOST}:${ports.get(port)}/-/ready?state=1`);
    return answer.ok ? true : undefined;
  });
  await until(`${name} is healthy`, async () => {
    const { code } = await stage.call(healthy, [String(ports.get(port))]);
    return code === 0 ? true : undefined;
  });
}
