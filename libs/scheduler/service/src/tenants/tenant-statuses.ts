/**
 * Collects the status of all tenants for `tocsin doctor`. Questions to alertmanagers and data sources can take seconds
 * for each tenant, so they stop after a time limit. The remaining tenants report what they already know.
 */
import type { ShownScheduler } from '@tocsin/api';
import type { Clock } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import type { Scheduler } from '../scheduler.ts';

type TenantStatus = NonNullable<ShownScheduler['tenants']>[number];

interface Source {
  readonly scheduler?: Scheduler;
  readonly error?: string;
}

const PROBING_MS = 5_000;
/** The probes share their connections with alerts, which must not wait for them. */
const TENANTS_AT_ONCE = 16;
const LINE_CHARS_MAX = 400;

export async function tenantStatuses(
  tenants: readonly (readonly [Tenant, Source])[],
  clock: Clock,
): Promise<readonly TenantStatus[]> {
  const deadline = clock.mono() + PROBING_MS;
  const statuses: TenantStatus[] = [];
  for (let from = 0; from < tenants.length; from += TENANTS_AT_ONCE) {
    const some = tenants.slice(from, from + TENANTS_AT_ONCE);
    const isProbing = clock.mono() < deadline;
    statuses.push(...(await Promise.all(some.map(([name, source]) => statusOf(name, source, isProbing)))));
  }
  return statuses;
}

async function statusOf(
  name: Tenant,
  { error, scheduler }: Source,
  isProbing: boolean,
): Promise<TenantStatus> {
  if (scheduler === undefined) {
    const invalidFiles = firstOf(error === undefined ? [] : [error]);
    return {
      name,
      isReady: false,
      rules: 0,
      invalidFiles,
      failingRules: [],
      alertmanagers: [],
      isEvaluating: false,
      rulesHash: '',
      unknownRouting: [],
      writableSources: [],
    };
  }
  const { databaseTrouble: _, ...status } = await scheduler.status(isProbing);
  return {
    ...status,
    name,
    invalidFiles: firstOf(status.invalidFiles),
    failingRules: firstOf(status.failingRules),
    unknownRouting: firstOf(status.unknownRouting),
    writableSources: firstOf(status.writableSources),
    ...(!isProbing && { isUnprobed: true }),
  };
}

/** Keeps one line, so that a tenant with many problems does not hide the others. */
function firstOf([first, ...rest]: readonly string[] = []): readonly string[] {
  const more = rest.length === 0 ? '' : ` (and ${rest.length} more)`;
  return first === undefined ? [] : [first.slice(0, LINE_CHARS_MAX) + more];
}
