/**
 * Notices members that have other alerts than this replica. Alerts come and go, so two hashes can only be compared if
 * they were made at the same moment. All replicas therefore count at the start of each minute. An alert may be on its
 * way at that moment, so a difference has to occur several times in a row.
 */
import type { PeerFacts } from '@tocsin/cluster-core';

const MINUTES_IN_A_ROW = 3;

export class AlertComparison {
  /** The last minute that was compared with each member, and how many in a row were different. */
  #members: ReadonlyMap<string, { readonly minute: number; readonly differences: number }> = new Map();
  #own = { minute: 0, hash: '' };

  /** The last count of this replica that can be compared. The minute is 0 before the first one. */
  get own(): { readonly minute: number; readonly hash: string } {
    return this.#own;
  }

  onCount(minute: number, hash: string): void {
    this.#own = { minute, hash };
  }

  /** To be called several times a minute, with all other members. */
  compare(members: readonly PeerFacts[]): void {
    const { minute, hash } = this.#own;
    this.#members = new Map(
      members.map(({ name, status }) => {
        const known = this.#members.get(name) ?? { minute: 0, differences: 0 };
        if (status?.alertsMinute !== minute || known.minute === minute) return [name, known];
        return [name, { minute, differences: status.alertsHash === hash ? 0 : known.differences + 1 }];
      }),
    );
  }

  differsFrom(member: string): boolean {
    return (this.#members.get(member)?.differences ?? 0) >= MINUTES_IN_A_ROW;
  }
}
