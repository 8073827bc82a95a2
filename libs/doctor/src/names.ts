/** The checks compare replicas by their IDs, which are the same in all reports. People read names instead. */
import type { ClusterReport } from './report.ts';

/** Finds the UUIDs and ULIDs that replicas without `--cluster.peer-name` have. */
export const REPLICA_ID: RegExp = /\b(?:[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|[\dA-Z]{26})\b/g;

const SUFFIX_CHARS = 6;

/**
 * Returns a function that replaces the IDs in a text with the names in the reports. Replicas that do not know each
 * other may report the same name, so such members get the end of their ID as a suffix.
 */
export function reportedNames(reports: readonly ClusterReport[]): (text: string) => string {
  const names = new Map(reports.flatMap((report) => Object.entries(report.names ?? {})));
  const running = [...new Set(reports.flatMap((each) => [each, ...each.members].map(({ name }) => name)))];
  return (text) =>
    text.replace(REPLICA_ID, (id) => {
      const name = names.get(id);
      if (name === undefined) return id;
      const isShared = running.filter((each) => (names.get(each) ?? each) === name).length > 1;
      return isShared ? `${name}-${id.slice(-SUFFIX_CHARS).toLowerCase()}` : name;
    });
}
