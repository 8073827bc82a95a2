/** Finds the fields of a request that have no effect, by comparing it with what the API returns afterwards. */
import { isRecord } from '@tocsin/settings';

/** The server sets the first three. The others are returned as `object_matchers`. */
const NOT_RETURNED: ReadonlySet<string> = new Set([
  'provenance',
  'version',
  'secureFields',
  'matchers',
  'match',
  'match_re',
]);

/** Clients send these values for what is not set. */
const isUnset = (value: unknown): boolean =>
  typeof value === 'object' ? Object.keys(value ?? {}).length === 0 : value === '' || value === false;

/** Returns a line for each field. The lines have no values, because a misplaced field may be a secret. */
export function ignoredFields(given: unknown, saved: unknown, path = ''): readonly string[] {
  if (Array.isArray(given) && Array.isArray(saved))
    return given.flatMap((item, index) => ignoredFields(item, saved[index], `${path}[${index}]`));
  if (!isRecord(given) || !isRecord(saved)) return [];
  return Object.entries(given).flatMap(([name, value]) => {
    if (isUnset(value) || NOT_RETURNED.has(name)) return [];
    const isSaved =
      Object.hasOwn(saved, name) &&
      (typeof value !== 'string' || value.trim() === String(saved[name]).trim());
    if (isSaved) return ignoredFields(value, saved[name], path === '' ? name : `${path}.${name}`);
    return `${path === '' ? '' : `${path}: `}field ${JSON.stringify(name)} is ignored`;
  });
}
