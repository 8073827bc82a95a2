/**
 * @module e2e/install/kubernetes/node
 *
 * A kubelet needs a container engine, and our tests run on machines that have none. But without running pods,
 * a chart can be valid and still never notify anybody. This class does the part of a node's work that the
 * chart relies on: it starts the pods that the real controllers create, with their unchanged command lines,
 * keeps their files up to date, reports when they are ready, and stops them when they are deleted.
 *
 * It is stricter than a kubelet: a container that ends by itself, or not in time, fails the check. Resource
 * limits, liveness probes and placement are ignored.
 */
import { equal, ok } from 'node:assert/strict';
import { chmodSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { pace, type Stage } from '../../support/processes.ts';
import type { Image } from '../image.ts';
import { list, request, type Resource } from './api.ts';
import { Network } from './network.ts';
import { passesReadinessProbe, startPod, writeVolume, type Pod, type PodSpec, type Volume } from './pod.ts';

const SYNC_INTERVAL_MS = 500;

export class KubernetesNode {
  /** All pods that were ever started, oldest first. */
  readonly pods: Pod[] = [];
  readonly #stage: Stage;
  readonly #images: Readonly<Record<string, Image>>;
  readonly #network: Network;
  /** The content of the Secrets and ConfigMaps, by the name of their folder. */
  readonly #written = new Map<string, string>();

  constructor(stage: Stage, images: Readonly<Record<string, Image>>) {
    this.#stage = stage;
    this.#images = images;
    this.#network = new Network(stage);
  }

  /** Returns the pods that have not ended and whose name begins with `prefix`. */
  running(prefix = ''): readonly Pod[] {
    return this.pods.filter(({ metadata, state }) => state !== 'ended' && metadata.name.startsWith(prefix));
  }

  /** Returns the log of the latest pod with this name. */
  log(name: string): string {
    return this.pods.findLast(({ metadata }) => metadata.name === name)?.process.log() ?? '';
  }

  async run(): Promise<never> {
    for (;;) {
      const wanted = await list<PodSpec>('pods');
      this.#write('secret', await list('secrets?labelSelector=owner!=helm'), 'base64');
      this.#write('configmap', await list('configmaps'), 'utf8');
      for (const pod of wanted) await this.#sync(pod);
      await this.#network.update(this.running());
      await pace(SYNC_INTERVAL_MS);
    }
  }

  async #sync(wanted: Resource<PodSpec>): Promise<void> {
    const pod = this.pods.find(({ metadata }) => metadata.uid === wanted.metadata.uid);
    if (pod === undefined) return this.#start(wanted);
    if (pod.state === 'stopping' || pod.state === 'ended') return;
    if (wanted.metadata.deletionTimestamp !== undefined) void this.#stop(pod);
    else if (pod.state === 'starting' && (await passesReadinessProbe(pod))) {
      pod.state = 'ready';
      const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: new Date() }];
      await report(pod, { phase: 'Running', podIP: pod.address, conditions });
    }
  }

  async #start(wanted: Resource<PodSpec>): Promise<void> {
    const { metadata, spec } = wanted;
    const [container] = spec.containers;
    const image = this.#images[container.image.replace(/:.*/, '')];
    ok(image, `${metadata.name}: there is no image ${container.image}`);
    const mounts: Record<string, string> = { '/etc/hosts': this.#network.hostsFile };
    for (const { name, mountPath } of container.volumeMounts ?? [])
      mounts[mountPath] = this.#volume(
        metadata.uid,
        spec.volumes?.find((each) => each.name === name) as Volume,
      );
    await request('POST', `pods/${metadata.name}/binding`, {
      metadata: { name: metadata.name },
      target: { name: 'node' },
    });
    const pod = await startPod(this.#stage, wanted, { image, mounts, number: this.pods.length + 2 });
    this.pods.push(pod);
    void pod.process.exited.then(async (code) => {
      if (pod.state === 'stopping') return;
      equal(spec.restartPolicy, 'Never', `${metadata.name} ended by itself:\n${pod.process.log()}`);
      pod.state = 'ended';
      await report(pod, { phase: code === 0 ? 'Succeeded' : 'Failed', conditions: [] });
    });
  }

  async #stop(pod: Pod): Promise<void> {
    pod.state = 'stopping';
    const { metadata, spec } = pod;
    const deadline = pace(spec.terminationGracePeriodSeconds * 1_000).then(() => 'late');
    const [hook, ...args] = spec.containers[0].lifecycle?.preStop.exec.command ?? [];
    if (hook !== undefined) await this.#stage.call(hook, args);
    ok(
      (await Promise.race([pod.process.stop(), deadline])) !== 'late',
      `${metadata.name} did not stop in time`,
    );
    pod.state = 'ended';
    await request('DELETE', `pods/${metadata.name}`, { gracePeriodSeconds: 0 });
  }

  #volume(podId: string, { name, secret, configMap, persistentVolumeClaim }: Volume): string {
    const source = (secret && `secret-${secret.secretName}`) ?? (configMap && `configmap-${configMap.name}`);
    ok(source === undefined || this.#written.has(source), `a pod needs the missing ${source}`);
    const folder = this.#folder(source ?? persistentVolumeClaim?.claimName ?? `${podId}-${name}`);
    if (source === undefined) chmodSync(folder, 0o777);
    return folder;
  }

  #write(kind: string, resources: readonly Resource[], encoding: BufferEncoding): void {
    for (const { metadata, data = {} } of resources) {
      const [name, content] = [`${kind}-${metadata.name}`, JSON.stringify(data)];
      if (this.#written.get(name) !== content) writeVolume(this.#folder(name), data, encoding);
      this.#written.set(name, content);
    }
  }

  #folder(name: string): string {
    const folder = join(this.#stage.dir, 'volumes', name);
    mkdirSync(folder, { recursive: true });
    return folder;
  }
}

const report = ({ metadata }: Pod, status: object): Promise<unknown> =>
  request('PATCH', `pods/${metadata.name}/status`, { status });
