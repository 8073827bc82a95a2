/** Turns the objects of Kubernetes into containers of platform.ts, for recipes that need no control plane. */
import { parseAllDocuments } from 'yaml';
import type { Resource, Texts } from '../install/kubernetes/api.ts';
import type { Volume } from '../install/kubernetes/pod.ts';
import type { Container, Machine, Platform } from './platform.ts';

interface PodVolume extends Volume {
  readonly projected?: { readonly sources: readonly Pick<Volume, 'configMap'>[] };
}
interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: { readonly secretKeyRef?: { readonly name: string; readonly key: string } };
}
export interface PodSpec {
  readonly volumes: readonly PodVolume[];
  readonly containers: readonly [
    {
      readonly name: string;
      readonly command?: readonly string[];
      readonly args?: readonly string[];
      readonly env: readonly Variable[];
      readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
    },
  ];
}
export interface Manifest extends Resource<{
  readonly replicas: number;
  readonly template: { readonly spec: PodSpec };
}> {
  readonly kind: string;
}

export const manifestsIn = (text: string): readonly Manifest[] =>
  parseAllDocuments(text).flatMap((each) => (each.toJS() as Manifest | null) ?? []);

/** Fills in what a kubelet would: the files of volumes, variables from Secrets, and `$(NAME)`. */
export function containerOf(
  platform: Platform,
  pod: Machine,
  { containers, volumes }: PodSpec,
  manifests: readonly Manifest[],
): Container {
  const filesOf = (kind: string, name: string | undefined): Texts => {
    const { data = {} } = manifests.find((each) => each.kind === kind && each.metadata.name === name) ?? {};
    const encoding = kind === 'Secret' ? 'base64' : 'utf8';
    return Object.fromEntries(
      Object.entries(data).map(([key, text]) => [key, Buffer.from(text, encoding).toString()]),
    );
  };
  const filesIn = ({ configMap, projected, secret }: Omit<PodVolume, 'name'>): Texts => ({
    ...filesOf('Secret', secret?.secretName),
    ...filesOf('ConfigMap', configMap?.name),
    ...Object.fromEntries(projected?.sources.flatMap((source) => Object.entries(filesIn(source))) ?? []),
  });
  const [{ name, command = [], args = [], env: variables, volumeMounts }] = containers;
  const env: Record<string, string> = {};
  const expanded = (text: string): string =>
    text.replaceAll(/\$\((\w+)\)/g, (written, key: string) => env[key] ?? written);
  for (const { name: key, value = pod.address, valueFrom } of variables) {
    const source = valueFrom?.secretKeyRef;
    env[key] = source === undefined ? expanded(value) : (filesOf('Secret', source.name)[source.key] ?? '');
  }
  const mounts = volumeMounts.map((mount) => {
    // A volume from `volumeClaimTemplates` is not listed, and starts empty.
    const files = filesIn(volumes.find((each) => each.name === mount.name) ?? {});
    return [mount.mountPath, platform.folder(`${pod.name}-${mount.name}`, files)] as const;
  });
  return { name, command: [...command, ...args].map(expanded), env, mounts: Object.fromEntries(mounts) };
}
