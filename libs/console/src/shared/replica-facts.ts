import type { ShownCluster } from '@tocsin/api';

export interface Replicas {
  readonly present: number;
  /** Names of the missing ones. */
  readonly missing: readonly string[];
  /** The replica that answers has not fetched all alerts of its peers yet. */
  readonly isIncomplete: boolean;
  readonly isReloadRefused: boolean;
  /** The replica that answers cannot use its database. */
  readonly isDatabaseUnreachable: boolean;
}

export const replicasOf = ({
  awaitedPeers,
  findings = [],
  databaseTrouble,
  members,
  missingMembers = [],
}: ShownCluster): Replicas => ({
  present: members.filter(({ isAbsent }) => !isAbsent).length,
  missing: [...members.filter(({ isAbsent }) => isAbsent), ...missingMembers].map(({ name }) => name),
  isIncomplete: awaitedPeers !== undefined,
  isReloadRefused: findings.some(({ check }) => check === 'configuration-invalid'),
  isDatabaseUnreachable: databaseTrouble !== undefined,
});
