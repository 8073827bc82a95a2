import type { ReplicaNames } from '@tocsin/alertmanager-core';
import type { Explanation } from '@tocsin/api';

/** Replaces the IDs of replicas in fields and sentences. Labels stay as they are, because clients build matchers from them. */
export function withReplicaNames(explanation: Explanation, names: ReplicaNames): Explanation {
  const named = names.replacer();
  const { groups, replica, story, summary } = explanation;
  return {
    ...explanation,
    summary: summary.map(named),
    replica: named(replica),
    groups: groups.map((group) => ({
      ...group,
      integrations: group.integrations.map((each) => ({
        ...each,
        answer: named(each.answer),
        detail: named(each.detail),
        next: each.next && { ...each.next, text: named(each.next.text) },
        entry: each.entry && { ...each.entry, peer: each.entry.peer && named(each.entry.peer) },
      })),
    })),
    story: story.map((item) => ({ ...item, replica: named(item.replica), text: named(item.text) })),
  };
}
