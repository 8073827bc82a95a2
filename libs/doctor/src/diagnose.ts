/**
 * @module doctor/diagnose
 *
 * Implements `tocsin doctor`: asks alertmanagers and schedulers for their reports, examines the cluster ports from this
 * machine, and runs the checks on the results.
 *
 * A restart or a reload looks like a fault for a moment. So such findings are checked again until they disappear or
 * the time is up, and only those that were there all the time count as problems.
 */
import type { Examine, Examination } from '@tocsin/cluster-core';
import { AppError } from '@tocsin/kernel';
import type { WallMs } from '@tocsin/kernel';
import { replicasByCell } from './cells.ts';
import { checks, findingsOf, lastingLines } from './checks.ts';
import { coverageOf, type Coverage } from './coverage.ts';
import type {
  ClusterReport,
  Finding,
  ObservedReplica,
  Observations,
  SchedulerReport,
  Unanswered,
} from './report.ts';

/** The report of an alertmanager after it has examined its peers again. */
export interface FreshReport extends ClusterReport {
  /** The reports of the other members, which it has requested over the cluster port. */
  readonly peerReports?: readonly ClusterReport[];
}

export interface Server<Report> {
  /** Without user and password. */
  readonly url: string;
  /** Rejects with AppError: `permission` if the caller is refused. */
  ask(): Promise<Report>;
}

export interface Servers {
  readonly alertmanagers: readonly Server<FreshReport>[];
  readonly schedulers: readonly Server<SchedulerReport>[];
}

interface DiagnoseDeps {
  /** Called before each round, because the replicas behind a gateway may change. */
  servers(): Promise<Servers>;
  readonly examine: Examine;
  wait(ms: number): Promise<void>;
  wall(): WallMs;
}

interface DiagnoseInput {
  /** Cluster ports as `host:port`. */
  readonly peers: readonly string[];
  /** If undefined, the first label that a replica reports is used. */
  readonly label: string | undefined;
  /** How long to wait for the end of a restart or a reload, in milliseconds. */
  readonly waitMs: number;
  /** False if the operator says that other programs evaluate all rules. */
  readonly expectsSchedulers: boolean;
  /** True if the requests name a tenant. */
  readonly isForOneTenant?: boolean;
}

export interface Diagnosis extends Observations, Coverage {
  /** `incomplete` means that no problem was found, but `unchecked` is not empty. */
  readonly verdict: 'healthy' | 'incomplete' | 'unhealthy';
  readonly findings: readonly Finding[];
}

const PAUSE_MS = 1000;

const isFailure = ({ severity }: Finding): boolean => severity !== 'notice';
const isTransient = ({ check }: Finding): boolean => checks[check]?.isTransient !== undefined;

/** Rejects only if `servers` or `examine` rejects. */
export async function diagnose(deps: DiagnoseDeps, input: DiagnoseInput): Promise<Diagnosis> {
  const end = deps.wall() + input.waitMs;
  let observations = await observe(deps, input);
  let found = findingsOf(observations);
  let findings = found;
  while ((found.some(isTransient) || isAnyReplicaLate(observations)) && deps.wall() < end) {
    await deps.wait(PAUSE_MS);
    observations = await observe(deps, input);
    found = findingsOf(observations);
    findings = lasting(found, findings);
  }
  const changing = found.filter(({ check }) => !findings.some((each) => each.check === check));
  const coverage = coverageOf(observations, changing, input.expectsSchedulers, input.isForOneTenant);
  const isComplete = coverage.unchecked.length === 0;
  const verdict = findings.some(isFailure) ? 'unhealthy' : isComplete ? 'healthy' : 'incomplete';
  return { verdict, findings, ...coverage, ...observations };
}

/** A replica is starting, or was too busy to answer another one in time. */
const isAnyReplicaLate = ({ replicas }: Observations): boolean =>
  replicas.some(
    ({ isFresh, members, status }) =>
      status === 'settling' ||
      isFresh === false ||
      members.some(
        ({ exchangesAlerts, name }) =>
          exchangesAlerts === true && !replicas.some((each) => each.name === name),
      ),
  );

const lasting = (found: readonly Finding[], earlier: readonly Finding[]): readonly Finding[] =>
  found
    .map((finding) => (isTransient(finding) ? { ...finding, seen: lastingLines(finding, earlier) } : finding))
    .filter(({ seen }) => seen.length > 0);

async function observe(deps: DiagnoseDeps, input: DiagnoseInput): Promise<Observations> {
  const servers = await deps.servers();
  const unanswered: Unanswered[] = [];
  const askAll = async <T>(kind: Unanswered['kind'], all: readonly Server<T>[]): Promise<readonly T[]> => {
    const answers = await Promise.all(
      all.map(async (server) => {
        try {
          return [await server.ask()];
        } catch (thrown) {
          if (!(thrown instanceof AppError)) throw thrown;
          unanswered.push({
            kind,
            url: server.url,
            reason: REASONS[thrown.code] ?? 'failed',
            error: thrown.message,
          });
          return [];
        }
      }),
    );
    return answers.flat();
  };
  const timed = servers.alertmanagers.map((server) => ({
    url: server.url,
    ask: async (): Promise<FreshReport & ObservedReplica> => {
      const askedAt = deps.wall();
      const report = await server.ask();
      return { ...report, isFresh: true, ...clockOf(report, askedAt, deps.wall()) };
    },
  }));
  const [asked, schedulers] = await Promise.all([
    askAll('alertmanager', timed),
    askAll('scheduler', servers.schedulers),
  ]);
  const replicas = distinct([
    ...asked.map((report) => ({ ...report, peerReports: undefined })),
    ...asked.flatMap(({ peerReports = [] }) => peerReports),
  ]);
  const cells = [...replicasByCell(replicas)];
  if (cells.length > 1) {
    const ownByCell: Record<string, Examination | undefined> = {};
    // The flags for peers and the label describe one cluster, so each cell is examined with what it reports.
    for (const [name, members] of cells)
      ownByCell[name] = await examineFromHere(deps, { ...input, peers: [], label: undefined }, members);
    return { replicas, schedulers, unanswered, ownByCell };
  }
  const own = await examineFromHere(deps, input, replicas);
  return { replicas, schedulers, unanswered, ...(own && { own }) };
}

const REASONS: Readonly<Partial<Record<AppError['code'], Unanswered['reason']>>> = {
  permission: 'refused',
};

/** Keeps the first report of each replica. Two replicas may have the same name, or no name, by mistake. */
function distinct(reports: readonly ObservedReplica[]): readonly ObservedReplica[] {
  const idOf = ({ name, members }: ObservedReplica): string =>
    `${name} ${members.find(({ isSelf }) => isSelf)?.address}`;
  return reports.filter(
    (report, index) =>
      report.members.length === 0 || index === reports.findIndex((each) => idOf(each) === idOf(report)),
  );
}

/** Like NTP, this assumes that the report was made halfway between request and answer. */
function clockOf(
  { now }: ClusterReport,
  askedAt: WallMs,
  answeredAt: WallMs,
): Pick<ObservedReplica, 'clock'> {
  if (now === undefined) return {};
  const uncertaintyMs = (answeredAt - askedAt) / 2;
  return { clock: { offsetMs: now - askedAt - uncertaintyMs, uncertaintyMs } };
}

/** Looks twice, because the first answers may name members that were not known before. */
async function examineFromHere(
  deps: DiagnoseDeps,
  { peers, label }: DiagnoseInput,
  replicas: readonly ObservedReplica[],
): Promise<Examination | undefined> {
  // Members that communicate through a bus have no address.
  const members = replicas
    .flatMap((replica) => replica.members.map(({ address }) => address))
    .filter((address) => address !== '');
  if (peers.length === 0 && members.length === 0) return undefined;
  const usedLabel =
    label ?? replicas.find(({ examination }) => examination !== undefined)?.examination?.label ?? '';
  const first = await deps.examine(peers, members, usedLabel);
  const seen = new Set(first.probes.map(({ address }) => address));
  const listed = first.probes.flatMap((probe) => (probe.told ?? []).map(({ address }) => address));
  const further = [...new Set(listed)].filter((address) => !seen.has(address));
  if (further.length === 0) return first;
  const second = await deps.examine([], further, usedLabel);
  return { ...first, probes: [...first.probes, ...second.probes] };
}
