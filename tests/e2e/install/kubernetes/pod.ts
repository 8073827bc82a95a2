/** Runs the container of a pod as a process with its own address, mounts and user. */
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import type { Running, Stage } from '../../support/processes.ts';
import type { Image } from '../image.ts';
import { NODE_ADDRESS, type Resource, type Texts } from './api.ts';

export interface Volume {
  readonly name: string;
  readonly secret?: { readonly secretName: string };
  readonly configMap?: { readonly name: string };
  readonly persistentVolumeClaim?: { readonly claimName: string };
}

export interface PodSpec {
  readonly restartPolicy: string;
  readonly subdomain?: string;
  readonly terminationGracePeriodSeconds: number;
  readonly securityContext: { readonly runAsUser?: number; readonly runAsGroup?: number };
  readonly volumes?: readonly Volume[];
  readonly containers: readonly [
    {
      readonly image: string;
      readonly args: readonly string[];
      readonly env?: readonly { readonly name: string; readonly value?: string }[];
      readonly ports?: readonly { readonly name: string; readonly containerPort: number }[];
      readonly volumeMounts?: readonly { readonly name: string; readonly mountPath: string }[];
      readonly readinessProbe?: { readonly httpGet: { readonly path: string; readonly port: string } };
      readonly lifecycle?: { readonly preStop: { readonly exec: { readonly command: readonly string[] } } };
    },
  ];
}

export interface Pod extends Resource<PodSpec> {
  readonly address: string;
  readonly process: Running;
  state: 'starting' | 'ready' | 'stopping' | 'ended';
}

/** OpenShift gives pods that name no user a number like this one, and group 0. */
const ASSIGNED_USER = 1_000_680_000;

/** `number` is unique, from 2 to 254. `mounts` has the folder or file for each path in the container. */
export async function startPod(
  stage: Stage,
  { metadata, spec }: Resource<PodSpec>,
  { image, number, mounts }: { readonly image: Image; readonly number: number; readonly mounts: Texts },
): Promise<Pod> {
  const address = NODE_ADDRESS.replace(/\d+$/, String(number));
  const [{ args, env = [] }] = spec.containers;
  const { runAsUser = ASSIGNED_USER, runAsGroup = 0 } = spec.securityContext;
  const { root } = image;
  for (const path of Object.keys(mounts))
    if (!existsSync(root + path)) mkdirSync(root + path, { recursive: true });
  const onNode = `nsenter --net=/proc/${process.pid}/ns/net`;
  const script = `
    hostname ${metadata.name}
    ip link add name eth0 type veth peer name pod${number} netns ${process.pid}
    ip address add ${address} peer ${NODE_ADDRESS} dev eth0
    ${onNode} ip address add ${NODE_ADDRESS} peer ${address} dev pod${number}
    ${onNode} ip link set pod${number} up
    ip link set lo up; ip link set eth0 up; ip route add default via ${NODE_ADDRESS}
    ${Object.entries(mounts)
      .map(([path, source]) => `mount --bind ${source} ${root}${path}`)
      .join('\n')}
    mount -o remount,bind,ro ${root}
    exec unshare --root=${root} --wd=${image.workdir} --setuid=${runAsUser} --setgid=${runAsGroup} env -i "$@"`;
  const words = [
    ...image.env,
    ...env.map(({ name, value = address }) => `${name}=${value}`),
    ...image.entrypoint,
    ...args.map((word) => word.replaceAll('$(POD_IP)', address)),
  ];
  const flags = ['--net', '--mount', '--uts', 'sh', '-ec', script, 'sh', ...words];
  return {
    metadata,
    spec,
    address,
    state: 'starting',
    process: await stage.run(metadata.name, 'unshare', flags, ''),
  };
}

export async function passesReadinessProbe({ address, spec }: Pod): Promise<boolean> {
  const [{ readinessProbe, ports = [] }] = spec.containers;
  if (readinessProbe === undefined) return true;
  const { path, port } = readinessProbe.httpGet;
  const url = `http://${address}:${ports.find(({ name }) => name === port)?.containerPort}${path}`;
  return fetch(url, { signal: AbortSignal.timeout(3_000) }).then(
    ({ ok }) => ok,
    () => false,
  );
}

/** Like the kubelet, this replaces all files at once, by changing the link `..data` that they point through. */
export function writeVolume(folder: string, files: Texts, encoding: BufferEncoding): void {
  const version = mkdtempSync(join(folder, '..version'));
  chmodSync(version, 0o755);
  for (const [name, text] of Object.entries(files)) writeFileSync(join(version, name), text, encoding);
  symlinkSync(basename(version), join(folder, '..new'));
  renameSync(join(folder, '..new'), join(folder, '..data'));
  for (const name of readdirSync(folder))
    if (!name.startsWith('..') && !(name in files)) unlinkSync(join(folder, name));
  for (const name of Object.keys(files))
    if (!existsSync(join(folder, name))) symlinkSync(`..data/${name}`, join(folder, name));
}
