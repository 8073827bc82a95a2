/** Reads a set-up of deploy/compose with the real Docker Compose, which needs no container engine for that. */
import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { condaProgram } from '@tocsin/tools/conda-programs';

export const composeDir: string = fileURLToPath(new URL('../../../deploy/compose/', import.meta.url));
export const setUps: readonly string[] = readdirSync(composeDir)
  .filter((name) => name.endsWith('.yml') && name !== 'common.yml')
  .map((name) => name.slice(0, -4));

/** What Docker would run. */
export interface Service {
  readonly name: string;
  readonly image: string;
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly replicas: number;
  /** Other names under which it is found. */
  readonly aliases: readonly string[];
  /** Texts that are mounted, by file name. */
  readonly files: ReadonlyMap<string, string>;
  /** Folders in the container, with the name of the volume there; '' for `files`. */
  readonly mounts: ReadonlyMap<string, string>;
  /** Services that are started first. */
  readonly dependsOn: readonly string[];
  /** The command that succeeds once it can be used; empty: that of the image. */
  readonly healthcheck: readonly string[];
}

/** The output of `docker compose config`. */
interface Project {
  readonly name: string;
  readonly services: Readonly<Record<string, ComposeService>>;
  readonly secrets?: Readonly<Record<string, { readonly file: string }>>;
}

interface ComposeService {
  readonly image: string;
  readonly build?: { readonly context: string; readonly dockerfile: string };
  readonly pull_policy?: string;
  readonly command?: readonly string[] | null;
  readonly environment?: Readonly<Record<string, string>>;
  readonly ports?: readonly { readonly host_ip?: string; readonly published: string }[];
  readonly volumes?: readonly {
    readonly type: string;
    readonly source?: string;
    readonly target: string;
    readonly read_only?: boolean;
  }[];
  readonly secrets?: readonly { readonly source: string }[];
  readonly depends_on?: Readonly<Record<string, unknown>>;
  readonly healthcheck?: { readonly test: readonly string[] };
  readonly deploy?: { readonly replicas?: number };
  readonly networks?: { readonly default?: { readonly aliases?: readonly string[] } | null };
}

/** `folder` takes the place of deploy/compose/production. Throws if Compose refuses the file. */
export function readProject(name: string, folder: string): Project {
  const env = { PATH: process.env['PATH'], TOCSIN_FOLDER: folder };
  if (name === 'production') execFileSync(join(composeDir, 'init-production.sh'), { env });
  const args = ['--env-file=/dev/null', `--file=${composeDir}${name}.yml`, 'config', '--format=json'];
  return JSON.parse(execFileSync(condaProgram('docker-compose'), args, { env, encoding: 'utf8' })) as Project;
}

export const servicesOf = (project: Project): readonly Service[] =>
  Object.entries(project.services).map(([name, service]) => ({
    name,
    image: service.image.replace(/^tocsin:.*/, 'tocsin'),
    command: (service.command ?? []).map((word) => word.replaceAll('$$', '$')),
    environment: service.environment ?? {},
    replicas: service.deploy?.replicas ?? 1,
    aliases: service.networks?.default?.aliases ?? [],
    dependsOn: Object.keys(service.depends_on ?? {}),
    healthcheck: service.healthcheck?.test.slice(1) ?? [],
    ...mountsOf(service, project),
  }));

function mountsOf(
  { volumes = [], secrets = [] }: ComposeService,
  project: Project,
): Pick<Service, 'files' | 'mounts'> {
  const files = new Map<string, string>();
  const mounts = new Map<string, string>();
  for (const { type, source, target } of volumes) {
    if (source === undefined) continue;
    mounts.set(target, type === 'bind' ? '' : source);
    if (type === 'bind')
      for (const name of readdirSync(source, { recursive: true, encoding: 'utf8' }))
        if (statSync(join(source, name)).isFile()) files.set(name, readFileSync(join(source, name), 'utf8'));
  }
  for (const { source } of secrets) {
    mounts.set('/run/secrets', '');
    files.set(source, readFileSync(project.secrets?.[source]?.file ?? '', 'utf8'));
  }
  return { files, mounts };
}

/** Returns what verify.sh needs. For production, that includes the configuration, sink and Prometheus of an example. */
export function readSetUp(name: string, folder: string): readonly Service[] {
  if (name !== 'production') return servicesOf(readProject(name, folder));
  for (const file of ['alertmanager.yml', 'rules-scheduler.yml'])
    cpSync(join(composeDir, '../config', file), join(folder, 'config', file));
  const helpers = readSetUp('memberlist', folder).filter((each) =>
    ['sink', 'prometheus'].includes(each.name),
  );
  return [...servicesOf(readProject(name, folder)), ...helpers];
}
