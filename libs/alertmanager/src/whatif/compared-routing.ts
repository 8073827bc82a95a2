/** Routes alerts with the running configuration and with a candidate, and counts them by their receivers. */
import { matchRoutes, timeMute, type Configuration, type RouteNode } from '@tocsin/alerting';
import type { ComparedRouting } from '@tocsin/api';
import type { WallMs } from '@tocsin/kernel';
import type { LabelSet } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';

const ROWS_MAX = 100;

interface Row {
  readonly before: readonly string[];
  readonly after: readonly string[];
  readonly isChanged: boolean;
  /** The labels of one of the alerts. */
  readonly example: Readonly<Record<string, string>>;
  alerts: number;
}

type Receivers = (labels: LabelSet) => readonly string[];

function receiversIn({ route: root, timeIntervals }: Configuration, at: WallMs | undefined): Receivers {
  const intervals = new Map(timeIntervals.map((each) => [each.name, each]));
  const nameOf = (route: RouteNode): string =>
    at !== undefined && timeMute(route, intervals, at) !== undefined
      ? `${route.receiver} (muted)`
      : route.receiver;
  return (labels) => [...new Set(matchRoutes(root, labels).map(nameOf))].sort(compareUtf8);
}

const sumOf = (rows: readonly Row[]): number => rows.reduce((sum, { alerts }) => sum + alerts, 0);

export class RoutingComparison {
  readonly #sides: readonly Receivers[];
  readonly #notCompared: readonly string[];
  readonly #rows = new Map<string, Row>();

  /** With `mutedAt`, a route that is muted at that time counts as another receiver. */
  constructor(running: Configuration, candidate: Configuration, mutedAt?: WallMs) {
    this.#sides = [running, candidate].map((each) => receiversIn(each, mutedAt));
    this.#notCompared = [
      'alerts that are not firing now',
      'the integrations of receivers',
      'inhibition rules',
      'grouping and timings',
      mutedAt === undefined ? 'time intervals' : 'time intervals at other times',
    ];
  }

  add(labels: LabelSet): void {
    const [before = [], after = []] = this.#sides.map((receiversOf) => receiversOf(labels));
    const [from, to] = [JSON.stringify(before), JSON.stringify(after)];
    const row = this.#rows.get(from + to);
    if (row !== undefined) row.alerts++;
    else
      this.#rows.set(from + to, {
        before,
        after,
        isChanged: from !== to,
        example: labels.toObject(),
        alerts: 1,
      });
  }

  get result(): ComparedRouting {
    const rows = [...this.#rows.values()].sort(
      (left, right) => Number(right.isChanged) - Number(left.isChanged) || right.alerts - left.alerts,
    );
    return {
      total: sumOf(rows),
      changed: sumOf(rows.filter(({ isChanged }) => isChanged)),
      notCompared: [...this.#notCompared],
      rows: rows.slice(0, ROWS_MAX),
    };
  }
}
