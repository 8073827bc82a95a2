/** Finds the problems of a Prometheus Alertmanager in its answer to `GET /api/v2/alerts/groups`. */
import {
  addCount,
  AlertTally,
  isUnsuppressed,
  matchesAll,
  ProblemIndex,
  type ProblemMember,
} from '@tocsin/alerting';
import { getProblems, readInput, type ProblemPage, type ShownAlert } from '@tocsin/api';
import type { HttpRequest, WallMs } from '@tocsin/kernel';
import { instantOf, LabelSet, type Fingerprint } from '@tocsin/model';
import { hasWords, wordsOf } from '../api-v2/alert-query.ts';
import { suppressionFilter } from '../api-v2/suppression-filter.ts';
import { groupByOf, pageOf, type ProblemView } from './problems-api.ts';
import { filters, receiverFilter } from '../http/query.ts';
import { rankOf } from '../http/urgency.ts';

type Texts = Readonly<Record<string, string>>;

export interface ApiGroup {
  readonly labels: Texts;
  readonly receiver: { readonly name: string };
  readonly alerts: readonly ShownAlert[];
}

interface Group {
  readonly labels: LabelSet;
  readonly receiver: string;
}

type Member = ProblemMember<Group> & { readonly groups: { readonly group: Group }[] };

/** Reads the same parameters as `problemPage`. Throws AppError `invalid`. */
export function foreignProblemPage(
  groups: readonly ApiGroup[],
  silences: number,
  request: HttpRequest,
  now: WallMs,
): ProblemPage {
  const members = membersOf(groups);
  const [matchers, receivers] = [filters(request, 'fallback'), receiverFilter(request, 'fallback')];
  const words = wordsOf(request);
  const suppression = suppressionFilter(request, 'fallback');
  const isSelected = (member: Member): boolean =>
    suppression?.(members.get(member.inhibitedBy ?? '')?.alert.labels, member.isSilenced) !== false &&
    matchesAll(matchers, member.alert.labels) &&
    (words === undefined || hasWords(member.alert, words)) &&
    member.groups.some(({ group }) =>
      receivers.passes({ name: group.receiver, labels: labelsOf({ name: group.receiver }) }),
    );
  const input = readInput(getProblems, request);
  return pageOf(viewOf(members, isSelected, now, groupByOf(input)), input, {
    all: viewOf(members, () => true, now),
    isStarting: false,
    silences,
    acks: { isEmpty: true, version: 0, of: () => undefined },
    newestOf: (alert) => alert,
    ofFeatures: () => ({}),
    receiversOf: (problems) =>
      Array.from(
        new Set(
          problems.flatMap(({ routed }) => [...routed.keys()].flat()).map(({ group }) => group.receiver),
        ),
        (receiver) => ({ receiver, integration: '', index: 0, verdict: 'unknown', at: null, error: '' }),
      ),
  });
}

const labelsOf = (texts: Texts): LabelSet => LabelSet.of(Object.entries(texts));

function membersOf(groups: readonly ApiGroup[]): ReadonlyMap<Fingerprint, Member> {
  const members = new Map<Fingerprint, Member>();
  for (const { alerts, labels, receiver } of groups) {
    const group = { labels: labelsOf(labels), receiver: receiver.name };
    for (const alert of alerts) {
      const member = members.get(alert.fingerprint) ?? memberOf(alert);
      members.set(alert.fingerprint, member);
      member.groups.push({ group });
    }
  }
  return members;
}

const memberOf = ({ annotations, endsAt, labels, startsAt, status, updatedAt }: ShownAlert): Member => ({
  alert: {
    labels: labelsOf(labels),
    annotations: labelsOf(annotations),
    startsAt: instantOf(Date.parse(startsAt)),
    endsAt: instantOf(Date.parse(endsAt)),
    updatedAt: instantOf(Date.parse(updatedAt)),
    isTimeout: false,
    generatorUrl: '',
    traceparent: '',
  },
  groups: [],
  inhibitedBy: status.inhibitedBy[0],
  isSilenced: status.silencedBy.length > 0,
});

function viewOf(
  all: ReadonlyMap<Fingerprint, Member>,
  isSelected: (member: Member) => boolean,
  at: WallMs,
  groupBy = '',
): ProblemView<Group> {
  const index = new ProblemIndex<Group>(rankOf, groupBy);
  const selected = new Map([...all].filter(([, member]) => isSelected(member)));
  const heartbeats = new Set([...selected.values()].filter((member) => !index.count(member, 1)));
  const members = [...selected.values()].filter((member) => !heartbeats.has(member));
  const tally = new AlertTally(() => members);
  const receivers = new Map<string, number>();
  for (const member of members) {
    tally.count(member, 1);
    if (!isUnsuppressed(member)) continue;
    for (const name of new Set(member.groups.map(({ group }) => group.receiver)))
      addCount(receivers, name, 1);
  }
  return { at, problems: index.problems((source) => selected.get(source)), tally, receivers, heartbeats };
}
