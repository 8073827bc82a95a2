/**
 * Limits for each tenant, so that none uses the resources of others. Names and sections are those of Mimir:
 * `limits` applies to all tenants, `overrides` to a single one.
 */
import { tenantNameError } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import { Field, DocumentErrors, type DocNode } from '@tocsin/settings';
import type { AlertmanagerSettings } from '../settings.ts';

/** 0 means no limit. */
export interface TenantLimits {
  /** Includes expired silences. */
  readonly silences: number;
  readonly silenceBytes: number;
  /** Includes resolved alerts until they are deleted. */
  readonly alerts: number;
  readonly groups: number;
  /** Size of the configuration text. */
  readonly configurationBytes: number;
}

const KEYS = {
  alertmanager_max_silences_count: 'silences',
  alertmanager_max_silence_size_bytes: 'silenceBytes',
  alertmanager_max_alerts_count: 'alerts',
  alertmanager_max_dispatcher_aggregation_groups: 'groups',
  alertmanager_max_config_size_bytes: 'configurationBytes',
} as const satisfies Readonly<Record<string, keyof TenantLimits>>;

/** The schedulers may read the same file. */
const SCHEDULER_KEYS = ['ruler_max_rule_groups_per_tenant', 'ruler_max_rules_per_rule_group'];

/** Reading a configuration blocks all tenants for a second for each megabyte. */
const CONFIGURATION_BYTES = 1024 * 1024;

/** The limits of the default tenant, and the defaults for all others. */
export const limitsOfFlags = (settings: AlertmanagerSettings): TenantLimits => ({
  silences: settings.silencesMax,
  silenceBytes: settings.silenceBytesMax,
  alerts: 0,
  groups: settings.groupsMax ?? 0,
  configurationBytes: CONFIGURATION_BYTES,
});

/** Throws AppError `invalid` with all errors in the file, which is then ignored. */
export function readTenantLimits(
  document: DocNode,
  otherwise: TenantLimits,
): (tenant: Tenant) => TenantLimits {
  const errors = new DocumentErrors();
  const root = Field.root(document, errors).object(['limits', 'overrides']);
  const forAll = { ...otherwise, ...limitsIn(root?.limits) };
  const overrides = new Map<Tenant, TenantLimits>();
  for (const [tenant, field] of root?.overrides?.entries() ?? []) {
    const error = tenantNameError(tenant);
    if (error !== undefined) field.fail(`tenant ${error}`);
    overrides.set(tenant, { ...forAll, ...limitsIn(field) });
  }
  errors.throwIfAny();
  return (tenant) => overrides.get(tenant) ?? forAll;
}

function limitsIn(field: Field | undefined): Partial<TenantLimits> {
  const given = field?.object([...Object.keys(KEYS), ...SCHEDULER_KEYS]) ?? {};
  return Object.fromEntries(
    Object.entries(given).flatMap(([key, value]) => {
      if (value === undefined || SCHEDULER_KEYS.includes(key)) return [];
      const limit = value.integer();
      if (limit !== undefined && limit < 0) value.fail(`expected 0 (no limit) or more, found ${limit}`);
      return [[KEYS[key as keyof typeof KEYS], limit]];
    }),
  );
}
