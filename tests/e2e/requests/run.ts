/**
 * @module e2e/requests/run
 *
 * The same configuration and the same alerts for Debian's Alertmanager and for ours: what each sends.
 */
import { HOST, freePort, programs, until, type Stage } from '../support/processes.ts';
import { startRecorder, type Recorder, type Sent } from './recorder.ts';
import { receiverOf, yamlOf, type CaseAlert, type RequestCase } from './request-case.ts';

/** What each of the two has sent for a case. */
export interface Pair {
  readonly case: RequestCase;
  readonly theirs: readonly Sent[];
  readonly ours: readonly Sent[];
}

interface RunOptions {
  readonly global: Readonly<Record<string, unknown>>;
  /** Longer than both need to take all alerts, or a group is notified in pieces. */
  readonly waitMs: number;
  /** How long one may be behind the other. */
  readonly lateMs: number;
}

const A_MINUTE_MS = 60_000;
const AN_HOUR_MS = 60 * A_MINUTE_MS;
/** Beyond the wait. */
const QUIET_MS = 400;

const usualAlerts: readonly CaseAlert[] = [
  {
    labels: { alertname: 'High', instance: 'web-1', severity: 'critical' },
    annotations: { summary: 'p99 > 2s & rising', description: 'On web-1', runbook_url: '' },
    generatorURL: 'http://p.test/graph?g0.expr=up+%3D%3D+0&g0.tab=1',
  },
  {
    labels: { alertname: 'High', instance: 'web-2', severity: 'critical' },
    annotations: { summary: 'p99 > 2s & rising' },
    generatorURL: 'http://p.test/graph?g0.expr=up == 0',
    isInOtherZone: true,
  },
  { labels: { alertname: 'High', instance: 'web-3', severity: 'warning' }, isResolvedFirst: true },
];

/** Each is notified when its alerts fire, when some are resolved, and when all are. */
export async function sendBoth(
  stage: Stage,
  cases: readonly RequestCase[],
  given: Partial<RunOptions> = {},
): Promise<readonly Pair[]> {
  const options = { global: {}, waitMs: 1_000, lateMs: 60_000, ...given };
  const start = async (kind: 'theirs' | 'ours'): Promise<readonly [Recorder, string]> => {
    const recorder = await startRecorder(stage, kind, cases);
    const address = `${HOST}:${await freePort()}`;
    const url = `http://${address}/x`;
    const args = [
      `--config.file=${stage.file(`${kind}.yml`, configurationFor(recorder, cases, options))}`,
      `--storage.path=${stage.dir}/${kind}-data`,
      `--web.listen-address=${address}`,
      '--web.external-url=http://am.test/x',
      '--cluster.listen-address=',
    ];
    if (kind === 'ours') await stage.app(kind, 'alertmanager', args);
    else await stage.run(kind, programs.alertmanager, args, () => fetch(`${url}/-/ready`));
    return [recorder, url];
  };
  const [[theirs, theirUrl], [ours, ourUrl]] = await Promise.all([start('theirs'), start('ours')]);
  for (const step of steps) {
    const body = bodyOf(cases, step);
    await Promise.all([theirUrl, ourUrl].map((url) => post(url, body)));
    await untilQuiet([theirs, ours], cases, options);
  }
  return cases.map((each) => ({ case: each, theirs: theirs.sentBy(each.id), ours: ours.sentBy(each.id) }));
}

function configurationFor(
  recorder: Recorder,
  cases: readonly RequestCase[],
  { global, waitMs }: RunOptions,
): string {
  const route = {
    receiver: 'none',
    group_by: ['case', 'alertname'],
    group_wait: `${waitMs}ms`,
    group_interval: `${waitMs}ms`,
    routes: cases.map(({ id, isFailing }) => ({
      receiver: id,
      matchers: [`case="${id}"`],
      // Else the next flush would look like another attempt.
      ...(isFailing === true ? { group_interval: '1m' } : {}),
    })),
  };
  return [
    recorder.here(`global: ${yamlOf(global)}`, 'global'),
    `route: ${JSON.stringify(route)}`,
    'receivers:',
    '- name: none',
    ...cases.map((each) => `- ${recorder.here(receiverOf(each), each.id)}`),
  ].join('\n');
}

type Step = (typeof steps)[number];
const steps = ['all fire', 'some end', 'all end'] as const;

function bodyOf(cases: readonly RequestCase[], step: Step): string {
  const now = Date.now();
  const at = (ms: number, isInOtherZone = false): string =>
    isInOtherZone ? at(ms - 3 * AN_HOUR_MS).replace('Z', '-03:00') : new Date(ms).toISOString();
  // One that is older than the wait would be notified before the others have come.
  const [startsAt, endsAt] =
    step === 'all fire' ? [now + A_MINUTE_MS, now + AN_HOUR_MS] : [now - AN_HOUR_MS, now];
  return JSON.stringify(
    cases.flatMap(({ id, alerts = usualAlerts }) =>
      alerts
        .filter(({ isResolvedFirst }) => step !== 'some end' || isResolvedFirst === true)
        .map(({ labels, annotations = {}, generatorURL = '', isInOtherZone }) => ({
          annotations,
          generatorURL,
          labels: { ...labels, case: id },
          startsAt: at(startsAt, isInOtherZone),
          endsAt: at(endsAt, isInOtherZone),
        })),
    ),
  );
}

async function post(url: string, body: string): Promise<void> {
  const headers = { 'Content-Type': 'application/json' };
  const answer = await fetch(`${url}/api/v2/alerts`, { method: 'POST', headers, body });
  if (!answer.ok) throw new Error(`${url}: ${await answer.text()}`);
}

/** A flush has come and gone, neither has sent anything since, and both as much, unless they never will. */
async function untilQuiet(
  recorders: readonly Recorder[],
  cases: readonly RequestCase[],
  { waitMs, lateMs }: RunOptions,
): Promise<void> {
  const look = (): readonly string[] =>
    recorders.map((recorder) => cases.map((each) => countOf(recorder, each)).join());
  const start = Date.now();
  const before = look().join(';');
  let seen = before;
  let since = start;
  const isOver = (): boolean => {
    const counts = look();
    const now = Date.now();
    if (counts.join(';') !== seen) [seen, since] = [counts.join(';'), now];
    if (now - start > waitMs + lateMs) return true;
    const isEven = seen !== before && counts.every((each) => each === counts[0]);
    return isEven && now - since >= waitMs + QUIET_MS;
  };
  await until('nothing more is sent', () => isOver() || undefined, 2 * (waitMs + lateMs));
}

const countOf = (recorder: Recorder, { id, isFailing }: RequestCase): number =>
  Math.min(recorder.countOf(id), isFailing === true ? 2 : Infinity);
