/**
 * Builds the images without a container engine: the instructions of deploy/Dockerfile run in a copy of this
 * machine with Node.js 24. The bundles come from `dist`, and the packages of apt-get from the machine.
 */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { condaProgram } from '@tocsin/tools/conda-programs';
import type { Stage } from '../support/processes.ts';
import { copyOfMachine, pack, rootDir, run } from './isolation.ts';

export interface Image {
  readonly root: string;
  readonly entrypoint: readonly string[];
  /** Each is `NAME=value`. */
  readonly env: readonly string[];
  readonly workdir: string;
}

/** Returns the images by name. Debian's Prometheus stands in for the image of Prometheus. */
export function buildImages(stage: Stage): Readonly<Record<string, Image>> {
  const programs = pack(stage, 'folder');
  const tocsin = build(stage, 'tocsin', programs);
  return {
    tocsin,
    'tocsin-alertmanager': build(stage, 'tocsin-alertmanager', programs),
    'prom/prometheus': { ...tocsin, entrypoint: ['prometheus'] },
  };
}

function build(stage: Stage, target: string, programs: string): Image {
  const root = baseImage(stage, target);
  // The Node.js of conda-forge would look for the settings of OpenSSL in a folder that only root may read.
  const env = ['PATH=/opt/node/bin:/usr/sbin:/usr/bin:/bin', 'OPENSSL_CONF=/dev/null'];
  const settings = new Map<string, string>();
  for (const [, instruction = '', rest = ''] of instructionsOf(target).matchAll(/^([A-Z]+) (.*)/gm)) {
    const [from = '', to = ''] = rest.split(' ').slice(-2);
    if (instruction === 'COPY') {
      const source = from === '/src/dist/release/programs' ? programs : join(rootDir, from);
      cpSync(source, join(root, to), { recursive: true });
    } else if (instruction === 'RUN' && !rest.startsWith('apt-get')) run('chroot', root, 'sh', '-c', rest);
    else if (instruction === 'ENV') env.push(...rest.split(' '));
    else settings.set(instruction, rest);
  }
  const entrypoint = JSON.parse(settings.get('ENTRYPOINT') ?? '[]') as string[];
  return { root, env, entrypoint, workdir: settings.get('WORKDIR') ?? '/' };
}

function baseImage(stage: Stage, name: string): string {
  const root = copyOfMachine(stage, `image-${name}`);
  mkdirSync(join(root, 'opt/node'), { recursive: true });
  run('mount', '--bind', '-o', 'ro', join(condaProgram('node'), '../..'), join(root, 'opt/node'));
  // Names are resolved by /etc/hosts alone, where one name can have several addresses.
  writeFileSync(join(root, 'etc/nsswitch.conf'), 'hosts: files\n');
  writeFileSync(join(root, 'etc/host.conf'), 'multi on\n');
  writeFileSync(join(root, 'etc/hosts'), '');
  return root;
}

/** Returns the text of a stage after that of the stages that it is based on. */
function instructionsOf(target: string): string {
  const stages = readFileSync(join(rootDir, 'deploy/Dockerfile'), 'utf8')
    .replaceAll('\\\n', '')
    .split(/^FROM /m);
  const text = stages.find((each) => each.includes(` AS ${target}\n`));
  return text === undefined ? '' : instructionsOf(text.split(' ')[0] ?? '') + text;
}
