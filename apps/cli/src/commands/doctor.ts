/** `tocsin doctor`: finds problems of a cluster and says what to do. */
import {
  counted,
  diagnose,
  reportedNames,
  type Diagnosis,
  type Finding,
  type Severity,
} from '@tocsin/doctor';
import { AppError } from '@tocsin/kernel';
import { parseGoDurationMs } from '@tocsin/settings';
import { CommandFailure, outputOf, printJson, url as urlFlag, type Command } from '../command.ts';
import { findServers } from '../doctor/servers.ts';
import { printable } from '../output/table.ts';
import { wrapped } from '../output/wrapped.ts';

/** Maximum number of replicas in one command. */
const REPLICAS_MAX = 32;

export const doctor: Command = {
  summary: 'finds problems of a cluster, says what to do, and lists what it has checked',
  details: [
    'Checks alertmanagers, their cluster ports, Redis or NATS, the database, receivers, notifications and schedulers. It sends no notification.',
    'The best --url is that of the gateway, which knows all alertmanagers and schedulers. Prometheus Alertmanagers work, too.',
    'With --cluster.peer only, it checks ports but queries no alertmanager. Run it on a machine of the cluster, because firewalls may block others.',
    'The exit code is 1 if there are errors or warnings. With --strict, it is also 1 if something could not be checked.',
  ],
  flags: {
    url: { ...urlFlag, isList: true, default: '' },
    'scheduler.url': {
      isList: true,
      default: '',
      doc: 'URL of a scheduler; not needed with the gateway',
    },
    schedulers: {
      type: 'boolean',
      default: 'true',
      doc: 'expect schedulers; use --no-schedulers if only Prometheus evaluates your rules',
    },
    wait: {
      default: '10s',
      doc: 'how long to wait for problems to pass that a restart or a reload can cause',
    },
    strict: { type: 'boolean', doc: 'fail if something could not be checked' },
    'cluster.peer': { isList: true, default: '', doc: 'address of the cluster port of a replica, host:port' },
    'cluster.label': { doc: 'the label that the replicas use; not needed with --url' },
  },
  run: async (args, deps) => {
    const given = (flag: string): readonly string[] =>
      [...new Set(args.all(flag))].filter((each) => each !== '');
    const peers = given('cluster.peer');
    const schedulerUrls = given('scheduler.url');
    const waitMs = parseGoDurationMs(args.text('wait'));
    if (waitMs === undefined || waitMs < 0)
      throw AppError.invalid(`--wait ${args.text('wait')}: expected a duration like 0s, 30s or 2m`);
    const urls =
      given('url').length + peers.length + schedulerUrls.length === 0
        ? [urlFlag.default ?? '']
        : given('url');
    if (urls.length > REPLICAS_MAX)
      throw AppError.invalid(`--url: at most ${REPLICAS_MAX}, found ${urls.length}`);
    const ports = await deps.openPorts();
    try {
      const label = args.flags.get('cluster.label');
      const diagnosis = await diagnose(
        {
          servers: () => findServers(deps, urls, schedulerUrls),
          examine: ports.examine,
          wait: deps.wait,
          wall: deps.wall,
        },
        {
          peers,
          label,
          waitMs,
          expectsSchedulers: args.is('schedulers'),
          isForOneTenant: args.text('tenant') !== '',
        },
      );
      if (outputOf(args) === 'json') printJson(deps, diagnosis);
      else for (const line of textOf(diagnosis)) deps.print(line);
      const { verdict } = diagnosis;
      if (verdict === 'unhealthy' || (verdict === 'incomplete' && args.is('strict')))
        throw new CommandFailure('');
    } finally {
      await ports.close();
    }
  },
};

const TITLES: Readonly<Record<Severity, string>> = { error: 'ERROR', warning: 'WARNING', notice: 'NOTICE' };

const VERDICTS: Readonly<Record<Exclude<Diagnosis['verdict'], 'unhealthy'>, string>> = {
  healthy: 'the cluster is healthy',
  incomplete: 'no problem found, but not everything was checked',
};

/** Findings and the verdict come last, so that they stay on the screen. */
function textOf({
  checked,
  findings,
  own,
  replicas,
  schedulers = [],
  unchecked,
  verdict,
}: Diagnosis): readonly string[] {
  const named = reportedNames(replicas);
  const ports = new Set(
    [...replicas.flatMap(({ members }) => members), ...(own?.probes ?? [])].map(({ address }) => address),
  );
  ports.delete('');
  const andSchedulers = schedulers.length === 0 ? '' : `, ${counted(schedulers.length, 'scheduler')}`;
  const scope = `checked ${counted(replicas.length, 'alertmanager')}${andSchedulers} and ${counted(ports.size, 'cluster port')}`;
  const failures = findings.filter(({ severity }) => severity !== 'notice').length;
  return [
    ...section(
      'CHECKED',
      checked.map(({ area, what }) => named(`${area}: ${what}`)),
    ),
    ...section(
      'NOT CHECKED',
      unchecked.map(({ what, why }) => named(`${what}: ${why}`)),
    ),
    ...findings.flatMap((finding) => findingText({ ...finding, seen: finding.seen.map(named) })),
    `${scope}: ${verdict === 'unhealthy' ? counted(failures, 'problem') : VERDICTS[verdict]}`,
  ];
}

const items = (lines: readonly string[]): readonly string[] =>
  lines.flatMap((line) => wrapped(printable(line), '  - ', '    '));

const section = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : [title, ...items(lines), ''];

const findingText = ({ check, severity, seen, fix }: Finding): readonly string[] => [
  `${TITLES[severity]} ${check}`,
  ...items(seen),
  ...wrapped(fix, '  Fix: ', '       '),
  '',
];
