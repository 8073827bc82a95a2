/** Starts a real control plane, and describes the parts of its objects that the node needs. */
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { promisify } from 'node:util';
import { condaProgram } from '@tocsin/tools/conda-programs';
import { makeCertificate } from '../../support/certificates.ts';
import { until, type Stage } from '../../support/processes.ts';

export type Texts = Readonly<Record<string, string>>;
export interface Resource<Spec = unknown> {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly labels: Texts;
    readonly deletionTimestamp?: string;
  };
  readonly spec: Spec;
  readonly data?: Texts;
}

export const NODE_ADDRESS = '10.244.0.1';
const PROXY = 'http://127.0.0.1:8001';
const CONTROLLERS =
  'deployment,replicaset,statefulset,serviceaccount,disruption,horizontalpodautoscaling,garbagecollector';

/** Returns the output, or rejects with it. The node keeps working meanwhile. */
const command =
  (program: string) =>
  async (...args: readonly string[]): Promise<string> =>
    (await promisify(execFile)(condaProgram(program), args)).stdout;
export const helm = command('helm');
export const kubectl = command('kubectl');

/** `path` is relative to the namespace. An object that was deleted meanwhile is not an error. */
export async function request(method: string, path: string, body?: object): Promise<unknown> {
  const group = path === 'networkpolicies' ? 'apis/networking.k8s.io' : 'api';
  const answer = await fetch(`${PROXY}/${group}/v1/namespaces/default/${path}`, {
    method,
    headers: { 'content-type': `application/${method === 'PATCH' ? 'merge-patch+' : ''}json` },
    ...(body && { body: JSON.stringify(body) }),
  });
  if (!answer.ok && answer.status !== 404) throw new Error(`${method} ${path}: ${await answer.text()}`);
  return answer.json();
}

export const list = async <Spec>(path: string): Promise<readonly Resource<Spec>[]> =>
  ((await request('GET', path)) as { items: Resource<Spec>[] }).items;

/** Afterwards, `helm` and `kubectl` use this cluster, whose namespace enforces Pod Security "restricted". */
export async function startControlPlane(stage: Stage): Promise<void> {
  const start = (program: string, ...args: readonly string[]): Promise<unknown> =>
    stage.run(program, condaProgram(program), args, '', { GOGC: '400' });
  const { certFile, keyFile } = makeCertificate(stage.dir, 'kubernetes');
  const token = randomUUID();
  const config = {
    clusters: [
      { name: 'test', cluster: { server: 'https://127.0.0.1:6443', 'certificate-authority': certFile } },
    ],
    users: [{ name: 'test', user: { token } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    'current-context': 'test',
  };
  const kubeconfig = stage.file('kubeconfig', JSON.stringify(config));
  Object.assign(process.env, { KUBECONFIG: kubeconfig, HOME: stage.dir });
  await start('etcd', `--data-dir=${stage.dir}/etcd`);
  await start(
    'kube-apiserver',
    '--etcd-servers=http://127.0.0.1:2379',
    `--advertise-address=${NODE_ADDRESS}`,
    '--service-cluster-ip-range=10.96.0.0/24',
    `--tls-cert-file=${certFile}`,
    `--tls-private-key-file=${keyFile}`,
    `--token-auth-file=${stage.file('tokens', `${token},test,1,system:masters`)}`,
    '--service-account-issuer=test',
    `--service-account-key-file=${certFile}`,
    `--service-account-signing-key-file=${keyFile}`,
  );
  await start('kubectl', 'proxy');
  await until(
    'the API server is ready',
    async () => (await fetch(`${PROXY}/readyz`)).ok || undefined,
    180_000,
  );
  await start(
    'kube-controller-manager',
    `--kubeconfig=${kubeconfig}`,
    `--controllers=${CONTROLLERS}`,
    '--leader-elect=false',
    '--secure-port=0',
  );
  await until('the controllers run', async () => (await list('serviceaccounts'))[0]);
  const levels = ['enforce', 'warn'].map((mode) => `pod-security.kubernetes.io/${mode}=restricted`);
  await kubectl('label', 'namespace', 'default', ...levels);
}
