/**
 * Installs, upgrades and removes the Debian package in a copy of this machine. systemd judges the unit but does
 * not run, so the command of the unit is started here, with the user, group and credential that it would get.
 */
import { equal, match, ok, throws } from 'node:assert/strict';
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until, type Running, type Stage } from '../support/processes.ts';
import { copyOfMachine, pack, rootDir, run, step } from './isolation.ts';

export const PROGRAMS: readonly string[] = ['alertmanager', 'receivers', 'scheduler', 'console'];
const UNIT = join(rootDir, 'deploy/linux/systemd/tocsin@.service');
/** systemd takes dynamic users from this number on. */
const USER = 61_184;
const RULES = `groups: [{ name: a, interval: 1s, rules: [{ alert: Installed, expr: 'vector(1)' }] }]`;

export async function checkDebianPackage(stage: Stage): Promise<void> {
  const root = copyOfMachine(stage, 'machine');
  const shell = (script: string): string => run('chroot', root, 'sh', '-ec', script);
  run('cp', pack(stage, 'deb'), join(root, 'tocsin.deb'));
  // The Node.js of this machine need not come from a package. The copy must not talk to a running systemd.
  run('install', process.execPath, join(root, 'usr/local/bin/node'));
  shell('rm -rf /run/systemd');
  const dpkg = 'dpkg --no-triggers --force-unsafe-io --ignore-depends=nodejs';

  await step('the package installs, and other users cannot read its configuration', () => {
    shell(`${dpkg} --install /tocsin.deb`);
    equal(shell('stat -c %a /etc/tocsin/cluster.secret'), '600\n');
    throws(() => shell(`setpriv --reuid=${USER} --regid=${USER} --clear-groups ls /etc/tocsin`), /denied/);
  });
  await step('systemd accepts the unit and rates its exposure at 2 of 10 or less', () => {
    const units = PROGRAMS.map((program) => `tocsin@${program}.service`).join(' ');
    equal(shell(`systemd-analyze verify --recursive-errors=no ${units} 2>&1`), '');
    shell('systemd-analyze security --offline=true --threshold=20 tocsin@alertmanager.service');
  });
  await step('all services start with the example files, and a rule leads to a notification', async () => {
    writeFileSync(join(root, 'etc/tocsin/rules/a.yml'), RULES);
    shell(`sed -i 's/^route:/&\\n  group_wait: 0s/' /etc/tocsin/alertmanager.yml`);
    const flags = ['--config.file=/dev/null', `--storage.tsdb.path=${stage.dir}/tsdb`];
    await stage.run('prometheus', 'prometheus', flags, 'Server is ready');
    const sink = await stage.run('sink', 'chroot', [root, 'tocsin', 'sink'], 'Listening on');
    const services = await Promise.all(PROGRAMS.map((program) => startUnit(stage, root, program)));
    await until('the notification arrives', () => sink.log().includes('Installed') || undefined);
    match(
      await until('the console answers', () => shell('tocsin alerts --url=http://127.0.0.1:3000')),
      /Installed/,
    );
    // systemctl reload sends this signal, which must not end any of the programs.
    for (const service of services) service.signal('SIGHUP');
    for (const service of services.toReversed()) equal(await service.stop(), 0, service.name);
  });
  await step('Prometheus accepts the alerts in the package', () => {
    shell('promtool check rules /usr/lib/tocsin/mixin/alerts.gen.yaml');
  });
  await step('an upgrade keeps the secret and changed settings', () => {
    appendFileSync(join(root, 'etc/tocsin/alertmanager.env'), 'TOCSIN_LOG_LEVEL=debug\n');
    const before = shell('cat /etc/tocsin/*.*');
    shell(`${dpkg} --install /tocsin.deb`);
    equal(shell('cat /etc/tocsin/*.*'), before);
  });
  await step('removing the package keeps the state, and purging it deletes all', () => {
    shell(`rm /etc/tocsin/rules/a.yml; ${dpkg} --remove tocsin`);
    ok(existsSync(join(root, 'var/lib/tocsin-alertmanager/nflog')));
    shell(`${dpkg} --purge tocsin`);
    equal(shell(`find /etc /usr/bin /usr/lib /var/lib -maxdepth 1 -name 'tocsin*'`), '');
  });
}

const startUnit = (stage: Stage, root: string, program: string): Promise<Running> =>
  stage.run(program, 'chroot', [root, 'sh', '-aefc', unitScript(program)], 'Listening on');

/** Returns a script for `sh -aef` that starts a program as its unit describes. */
export function unitScript(program: string): string {
  const unit = readFileSync(UNIT, 'utf8').replaceAll('%i', program).replaceAll('%S', '/var/lib');
  const setting = (name: string): string => new RegExp(`^${name}=(.*)`, 'm').exec(unit)?.[1] ?? '';
  const [credential, source] = setting('LoadCredential').split(':');
  return `
    PATH=/usr/local/bin:/usr/bin:/bin CREDENTIALS_DIRECTORY=/run/credentials-${program} ${setting('Environment')}
    . ${setting('EnvironmentFile')}
    install -D -o ${USER} -m 400 ${source} $CREDENTIALS_DIRECTORY/${credential}
    install -d -m ${setting('StateDirectoryMode')} /var/lib/${setting('StateDirectory')}
    chown -R ${USER} /var/lib/${setting('StateDirectory')}
    exec setpriv --reuid=${USER} --regid=${USER} --groups=${setting('SupplementaryGroups')} ${setting('ExecStart')}`;
}
