/** Checks the Compose files and the Dockerfile for what Docker or our programs would refuse. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { environmentNames, resolveSettings, type SettingSpec, type SettingsTable } from '@tocsin/settings';
import { validate as validateDockerfile } from 'dockerfile-utils';
import { afterAll, describe, expect, it } from 'vitest';
import { settings as alertmanager } from '../../apps/alertmanager/src/settings.ts';
import { settings as consoleService } from '../../apps/console/src/settings.ts';
import { settings as receivers } from '../../apps/receivers/src/settings.ts';
import { settings as scheduler } from '../../apps/scheduler/src/settings.ts';
import { readProject, servicesOf, setUps } from '../../e2e/deploy/compose.ts';
import { condaProgram, hasCondaPrograms } from '../conda-programs.mjs';
import { rootDir } from '../tidy/house.ts';

const tables: Readonly<Record<string, SettingsTable>> = {
  alertmanager,
  scheduler,
  receivers,
  console: consoleService,
};
const read = (path: string): string => readFileSync(join(rootDir, path), 'utf8');

interface Command {
  readonly where: string;
  readonly words: readonly string[];
  readonly variables: readonly string[];
}

/** What the program would say about its command line, and variables that it would not read. */
function commandMistakes({ where, words, variables }: Command): readonly string[] {
  const [program = '', ...args] = words;
  const table = tables[program];
  if (table === undefined)
    return ['tocsin', 'sh'].includes(program) ? [] : [`${where}: there is no program ${program}`];
  const known = new Set(Object.values<SettingSpec>(table).flatMap(environmentNames));
  const unknown = variables.filter(
    (name) => /^(?:TOCSIN|GF)_/.test(name) && !known.has(name.replace(/__FILE$/, '')),
  );
  try {
    resolveSettings(table, { args, env: {} });
  } catch (error) {
    return [`${where}: ${String(error)}`];
  }
  return unknown.map((name) => `${where}: no setting of the ${program} is called ${name}`);
}

describe.skipIf(!hasCondaPrograms())('the compose files', () => {
  const folder = mkdtempSync(join(tmpdir(), 'tocsin-compose-'));
  afterAll(() => rmSync(folder, { recursive: true }));

  it.each(setUps)('%s gives our programs flags and variables that they have', (name) => {
    const commands = servicesOf(readProject(name, folder))
      .filter(({ image }) => image === 'tocsin')
      .map((service) => ({
        where: service.name,
        words: service.command,
        variables: Object.keys(service.environment),
      }));
    expect(commands.length).toBeGreaterThan(3);
    expect(commands.flatMap(commandMistakes)).toEqual([]);
  });

  it.each(setUps)('%s has its own name, builds our image once, and never pulls it', (name) => {
    const project = readProject(name, folder);
    expect(project.name).toBe(name === 'production' ? 'tocsin' : `tocsin-${name}`);
    const ours = Object.values(project.services).filter(({ image }) => image.startsWith('tocsin'));
    const built = ours.flatMap(({ build }) =>
      build === undefined ? [] : join(build.context, build.dockerfile),
    );
    expect(built).toEqual([join(rootDir, 'deploy/Dockerfile')]);
    const { version } = JSON.parse(read('package.json')) as { version: string };
    const image = name === 'production' ? `tocsin:${version}` : 'tocsin';
    for (const service of ours) expect(service).toMatchObject({ image, pull_policy: 'never' });
  });

  it.each(setUps)('%s can be scaled, and publishes ports on loopback only', (name) => {
    const { services } = readProject(name, folder);
    for (const scaled of ['scheduler', 'alertmanager', 'receivers']) {
      expect(services[scaled]).not.toHaveProperty('ports');
      const shared = (services[scaled]?.volumes ?? []).filter(({ source }) => source !== undefined);
      expect(shared.filter((volume) => volume.read_only !== true)).toEqual([]);
    }
    const hosts = Object.values(services).flatMap(({ ports = [] }) => ports.map((port) => port.host_ip));
    expect(new Set(hosts)).toEqual(new Set(['127.0.0.1']));
  });

  it('keep the secrets for production private, and unchanged when they are initialised again', () => {
    const fresh = join(folder, 'fresh');
    const first = servicesOf(readProject('production', fresh));
    expect(servicesOf(readProject('production', fresh))).toEqual(first);
    expect(statSync(fresh).mode & 0o777).toBe(0o700);
  });

  const documented = ['compose', 'scale'].flatMap(
    (page) => read(`docs/operations/${page}.md`).match(/(?<=^ *docker compose ).*/gm) ?? [],
  );
  it.each(documented)('get as far as the container engine with the documented command %s', (command) => {
    const env = { DOCKER_HOST: 'unix:///no-engine.sock', HOME: folder };
    const { stderr } = spawnSync(condaProgram('docker-compose'), command.split(' '), { cwd: rootDir, env });
    expect(String(stderr)).toContain('no-engine.sock');
  });
});

describe('the Dockerfile', () => {
  const text = read('deploy/Dockerfile');

  it('is one, copies files that are there, and starts a program with flags that it has', () => {
    expect(validateDockerfile(text).map(({ message }) => message)).toEqual([]);
    expect(validateDockerfile('FROM a\nCOPPY a b\n')).toHaveLength(1);
    const copied = [...text.matchAll(/^COPY (?!--from)(?:--\S+ )?(.*) \S+$/gm)].flatMap(([, from = '']) =>
      from.split(' '),
    );
    expect(copied.filter((path) => !existsSync(join(rootDir, path)))).toEqual([]);
    const words = JSON.parse(/CMD (\[.*\])\n$/.exec(text)?.[1] ?? '[]') as string[];
    const variables = [...text.matchAll(/\b(TOCSIN_\w+)=/g)].map(([, name = '']) => name);
    expect(commandMistakes({ where: 'CMD', words, variables })).toEqual([]);
  });
});
