/** `GET /api/v1/tocsin/status`: what `tocsin doctor` needs to know about a scheduler. */
import type { ShownScheduler } from '@tocsin/api';
import { compareUtf8, encodeUtf8, fnv1a64Hex } from '@tocsin/wire';
import type { ShownGroup } from './rules/group-runner.ts';
import type { ConfigurationFiles } from './rules/rule-set.ts';

const LINES_MAX = 1_000;
const ERROR_CHARS_MAX = 300;

export type SchedulerStatus = Omit<
  ShownScheduler,
  'rules' | 'failingRules' | 'isLimited' | 'databaseTrouble' | 'tenants' | 'omittedTenants'
> & { readonly databaseTrouble: string | undefined };

/** Paths and data sources are left out, because they may differ between machines on purpose. */
export function rulesHashOf({ provisioning, rules }: ConfigurationFiles, revision: number): string {
  const hashes = [...rules, ...provisioning].map(({ text }) =>
    typeof text === 'string' ? fnv1a64Hex(encodeUtf8(text)) : '',
  );
  return fnv1a64Hex(encodeUtf8([revision, ...hashes.toSorted(compareUtf8)].join()));
}

/** `groups` are those that the caller may see. */
export function shownStatus(
  { databaseTrouble, ...status }: SchedulerStatus,
  groups: readonly ShownGroup[],
  isLimited: boolean,
): ShownScheduler {
  const failingRules = groups.flatMap(({ name, runners }) =>
    runners
      .filter(({ rule, status: { health } }) => health === 'err' && rule.isPaused !== true)
      .map(
        ({ rule, status: { lastError } }) => `${name}/${rule.name}: ${lastError.slice(0, ERROR_CHARS_MAX)}`,
      ),
  );
  return {
    ...status,
    ...(databaseTrouble !== undefined && { databaseTrouble }),
    invalidFiles: status.invalidFiles.slice(0, LINES_MAX),
    unknownRouting: status.unknownRouting.slice(0, LINES_MAX),
    writableSources: isLimited ? [] : status.writableSources,
    rules: groups.reduce((sum, { runners }) => sum + runners.length, 0),
    failingRules: failingRules.slice(0, LINES_MAX),
    ...(isLimited && { isLimited }),
  };
}
