/**
 * `GET /api/v2/tocsin/cluster` reports the cluster as this replica sees it. With `replicas=all` it adds what each
 * replica knows about itself, and the checks compare their reports, as `tocsin doctor` does.
 */
import type {
  ClusterCheck,
  Connections,
  Ledger,
  AlertmanagerParts,
  PeerRequests,
  TenantAlertmanager,
} from '@tocsin/alertmanager-service';
import { findingsOf, type ClusterReport, type Finding } from '@tocsin/cluster';
import { hasEverywhere, type HttpRequest, type HttpResponse, type WallMs } from '@tocsin/kernel';
import { isResolvedAt } from '@tocsin/model';
import { empty, ok } from '../api/answer.ts';
import { callOthers, type PeerMethod } from '../api/peer-methods.ts';
import { flag, last } from '../api/query.ts';
import { messageCounts, type MessageCounts } from './message-counts.ts';

/** Clients depend on these names. Times are milliseconds since 1970, as in the rest of the report. */
export interface WholeCluster extends ClusterReport {
  readonly findings: readonly Finding[];
  readonly replicas: readonly ReplicaDetails[];
  /** Members that did not answer. */
  readonly missingReplicas: readonly string[];
}

export interface ReplicaDetails
  extends Connections, Pick<ClusterReport, 'name' | 'status' | 'version' | 'configurationHash'> {
  readonly startedAt: WallMs;
  /** The alerts of the tenant that have not ended. */
  readonly alerts: number;
  readonly database: 'none' | 'working' | 'unreachable';
  /** This is null while the ledger cannot be read. */
  readonly messages: MessageCounts | null;
}

interface ClusterDeps {
  readonly parts: AlertmanagerParts;
  readonly startedAt: WallMs;
  readonly clusterCheck: ClusterCheck;
  readonly ledger: Ledger;
  readonly tenantNames: () => readonly string[];
  readonly peerRequests: PeerRequests;
}

export const describeReplica: PeerMethod<
  ClusterDeps,
  null,
  { report: ClusterReport; details: ReplicaDetails }
> = {
  name: 'cluster/describe',
  async answer(tenant, _, deps) {
    const { clusterCheck, parts, startedAt } = deps;
    const [report, messages] = await Promise.all([clusterCheck.report(false), messageCounts(deps, tenant)]);
    const { configurationHash, databaseTrouble, name, status, version } = report;
    const now = parts.clock.wall();
    let alerts = 0;
    for (const alert of tenant.alerts.alerts()) if (!isResolvedAt(alert, now)) alerts++;
    const database =
      parts.isStoreShared !== true ? 'none' : databaseTrouble === undefined ? 'working' : 'unreachable';
    return {
      report,
      details: {
        name,
        status,
        version,
        configurationHash,
        startedAt,
        alerts,
        database,
        messages,
        ...clusterCheck.connections(),
      },
    };
  },
};

export async function getCluster(
  deps: ClusterDeps,
  tenant: TenantAlertmanager,
  request: HttpRequest,
): Promise<HttpResponse> {
  const own = await deps.clusterCheck.report(flag(request, 'fresh', false));
  const report = last(request, 'replicas') === 'all' ? await wholeCluster(deps, tenant) : own;
  const seesAllTenants = deps.tenantNames().length === 1 || hasEverywhere(request.identity?.grants, 'view');
  if (request.scope === undefined && seesAllTenants) return ok(report);
  // These lines quote silences of all teams and tenants.
  const findings = report.findings.filter(({ check }) => check !== 'silence-not-applied');
  return ok({ ...report, unappliedSilences: undefined, findings });
}

async function wholeCluster(deps: ClusterDeps, tenant: TenantAlertmanager): Promise<WholeCluster> {
  const [own, { answers, missing }] = await Promise.all([
    describeReplica.answer(tenant, null, deps),
    callOthers(deps.peerRequests, tenant, describeReplica, null),
  ]);
  const all = [own, ...answers];
  const findings = findingsOf({ replicas: all.map(({ report }) => report), unanswered: [] });
  return {
    ...own.report,
    // Each replica hashes its alerts once a minute at a moment of its own, so different hashes prove nothing.
    findings: findings.filter(({ check }) => check !== 'alerts'),
    replicas: all.map(({ details }) => details),
    missingReplicas: missing,
  };
}

export async function dismissMember(
  { clusterCheck }: ClusterDeps,
  request: HttpRequest,
): Promise<HttpResponse> {
  const name = last(request, 'name') ?? '';
  await clusterCheck.dismiss(name);
  request.audit?.({ object: name });
  return empty(200);
}
