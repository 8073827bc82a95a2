import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { readProject, servicesOf, setUps } from '../../tests/e2e/deploy/compose.ts';
import { condaProgram, hasCondaPrograms } from '../conda-programs.mjs';
import { rootDir } from '../tidy/house.ts';
import { read, commandErrors } from './command-lines.contract.ts';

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
    expect(commands.flatMap(commandErrors)).toEqual([]);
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
