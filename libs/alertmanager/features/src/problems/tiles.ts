/**
 * The tiles of the wall, one for each value of a label such as `team`. They are counted from all alerts, because a page
 * of problems may lack a whole team, and one problem may concern several teams.
 */
import type { Tile } from '@tocsin/api';
import { append, type WallMs } from '@tocsin/kernel';
import { iso, type Alert } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import { alertNameOf } from '../common/problem-key.ts';
import { compareUrgency, isUnsuppressed, severityOf, startOf, type Problem } from '../common/problems.ts';
import { perProblem, type AckSource } from '../acks/index.ts';
import { rankOf, urgencyName } from '../http/urgency.ts';

const TILES_MAX = 200;

/** The alerts of one problem with the same value of the label. */
interface Part {
  worst: Alert | undefined;
  readonly takenBy: Set<string>;
}

const partsOf = perProblem(({ members }, ackOf, label) => {
  const parts = new Map<string, Part>();
  for (const member of members) {
    const { alert } = member;
    const value = alert.labels.get(label) ?? '';
    const part = parts.get(value) ?? { worst: undefined, takenBy: new Set() };
    parts.set(value, part);
    if (!isUnsuppressed(member)) continue;
    const ack = ackOf(alert);
    if (ack !== undefined) part.takenBy.add(ack.createdBy);
    else if (part.worst === undefined || compareUrgency(alert, part.worst, rankOf) < 0) part.worst = alert;
  }
  return parts;
});

/** Returns at most 200 tiles, the most urgent first. */
export function tilesOf(
  tenant: AckSource,
  problems: readonly Problem[],
  label: string,
  now: WallMs,
): readonly Tile[] {
  const byValue = new Map<string, Part[]>();
  for (const problem of problems)
    for (const [value, part] of partsOf(tenant, problem, now, label)) append(byValue, value, part);
  const orderOf = ({ worst }: Tile): number =>
    ['critical', 'warning', 'info', undefined].indexOf(worst?.urgency);
  return Array.from(byValue, ([value, parts]) => tileOf(value, parts))
    .sort((left, right) => orderOf(left) - orderOf(right) || compareUtf8(left.value, right.value))
    .slice(0, TILES_MAX);
}

function tileOf(value: string, parts: readonly Part[]): Tile {
  const open = parts.flatMap((part) => part.worst ?? []);
  const taken = parts.filter((part) => part.worst === undefined && part.takenBy.size > 0);
  const [worst] = open.sort((left, right) => compareUrgency(left, right, rankOf));
  return {
    value,
    unacknowledged: open.length,
    acknowledged: taken.length,
    takenBy: [...new Set(taken.flatMap(({ takenBy }) => [...takenBy]))],
    worst:
      worst === undefined
        ? null
        : {
            name: alertNameOf(worst.labels),
            urgency: urgencyName(severityOf(worst)),
            since: iso(startOf(worst)),
          },
  };
}
