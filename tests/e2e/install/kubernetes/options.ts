/** This check runs the chart with a path, with a login, with certificates, and in mode `alertmanager`. */
import { equal } from 'node:assert/strict';
import { createHash, randomUUID } from 'node:crypto';
import { makeCertificate } from '../../support/certificates.ts';
import type { Stage } from '../../support/processes.ts';
import { run, step } from '../isolation.ts';
import { helm, kubectl } from './api.ts';
import { DEMO, forAll, Release, WAIT } from './release.ts';

export async function checkOptions(stage: Stage): Promise<void> {
  const release = await Release.startCluster(stage);
  const flags = [...DEMO, forAll('minReadySeconds=0'), '--set=externalUrl=https://example.org/alerts'];
  release.path = '/alerts';
  await step('mode alertmanager notifies, with one replica and with three', async () => {
    for (const count of [1, 3]) {
      await release.apply(...flags, `--set=mode=alertmanager,alertmanager.replicas=${count}`);
      await release.test();
    }
    await release.expectOneNotificationEach();
  });
  await step('an upgrade to mode full adds a login and certificates', async () => {
    await issueCertificates(stage);
    const certificates = '--set=tls.certManager.enabled=true,tls.certManager.issuerRef.name=ca';
    await release.apply('--set=mode=full', certificates, await loginValues(stage));
    await release.test();
    await release.raiseAlarm();
    for (const url of [
      `${release.consoleUrl()}/api/v2/alerts`,
      `${release.url('tocsin-alertmanager')}/api/v2/alerts`,
      `${release.url('tocsin-scheduler', 9096)}/api/v1/rules`,
    ])
      equal((await fetch(url)).status, 401, url);
  });
  await step('a new installation keeps the cluster secret', async () => {
    const secret = (): Promise<string> => kubectl('get', 'secret', 'tocsin-cluster', '-o=jsonpath={.data}');
    const before = await secret();
    await helm('uninstall', 'tocsin', ...WAIT);
    await release.untilReplicas('tocsin', 0);
    await release.apply(...flags, '--set=mode=alertmanager');
    equal(await secret(), before);
  });
}

async function loginValues(stage: Stage): Promise<string> {
  const token = `tocsin_${randomUUID()}`;
  await kubectl('create', 'secret', 'generic', 'login', `--from-literal=token=${token}`);
  const security = {
    file: { tokens: [{ name: 'test', role: 'admin', hash_file: 'test' }] },
    files: { test: `sha256:${createHash('sha256').update(token).digest('hex')}` },
  };
  const test = { tokenSecret: 'login', labels: { team: 'on call' } };
  return `--values=${stage.file('login.json', JSON.stringify({ security, test }))}`;
}

/** cert-manager does not run here, so this defines its resource and creates the Secrets that it would. */
async function issueCertificates(stage: Stage): Promise<void> {
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const definition = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'certificates.cert-manager.io' },
    spec: {
      group: 'cert-manager.io',
      scope: 'Namespaced',
      names: { kind: 'Certificate', plural: 'certificates' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  };
  await kubectl('apply', '-f', stage.file('definition.json', JSON.stringify(definition)));
  const ca = makeCertificate(stage.dir, 'ca');
  const [certificate, key] = [`${stage.dir}/tls.crt`, `${stage.dir}/tls.key`];
  for (const serviceName of ['alertmanager', 'receivers', 'scheduler']) {
    const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=tocsin-${serviceName}
      -config /dev/null -addext subjectAltName=URI:spiffe://tocsin/default/tocsin/${serviceName}
      -CA ${ca.certFile} -CAkey ${ca.keyFile} -out ${certificate} -keyout ${key}`;
    run('openssl', ...request.split(/\s+/));
    await kubectl(
      'create',
      'secret',
      'generic',
      `tocsin-${serviceName}-tls`,
      `--from-file=${certificate},${key},ca.crt=${ca.certFile}`,
    );
  }
}
