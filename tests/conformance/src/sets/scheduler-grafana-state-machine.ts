/**
 * Grafana's alert state machine, instance by instance. No running Grafana made this data: it is
 * derived from the source.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LabelSet } from '@tocsin/model';
import {
  decodeGrafanaInstance,
  encodeGrafanaInstance,
  evaluateGrafanaRule,
  resetGrafanaRule,
} from '@tocsin/scheduler-evaluation';
import type {
  ErrorOption,
  GrafanaEvaluation,
  GrafanaInstances,
  GrafanaResult,
  GrafanaTiming,
  GrafanaTransition,
  NoDataOption,
  ResultState,
} from '@tocsin/scheduler-evaluation';
import type { CaseNote, ConformanceSet } from '../conformance-set.ts';

type Labels = Readonly<Record<string, string>>;

interface Expected {
  readonly labels: Labels;
  readonly state: string;
  readonly reason: string;
  readonly starts_at: number;
  readonly ends_at: number;
  readonly resolved_at?: number;
  readonly sent: boolean;
  readonly sent_alertname?: string;
  readonly evicted?: boolean;
}

interface Case {
  readonly id: string;
  readonly rule: {
    readonly interval_s: number;
    readonly for_s: number;
    readonly keep_firing_for_s: number;
    readonly no_data_state: NoDataOption;
    readonly exec_err_state: ErrorOption;
    readonly missing_series_evals_to_resolve: number | null;
    readonly resend_delay_s: number;
    readonly resolved_retention_s: number;
  };
  readonly steps: readonly {
    readonly t: number;
    readonly results?: readonly { readonly labels: Labels; readonly state: ResultState }[];
    readonly action?: 'update' | 'pause' | 'delete' | 'restart';
    readonly expect: readonly Expected[];
  }[];
}

const RULE = '$rule';
const RESET_REASONS = { update: 'Updated', pause: 'Paused', delete: 'RuleDeleted' } as const;

const timingOf = ({ rule }: Case): GrafanaTiming => ({
  forMs: rule.for_s * 1000,
  failureForMs: rule.for_s * 1000,
  keepFiringForMs: rule.keep_firing_for_s * 1000,
  noDataState: rule.no_data_state,
  execErrState: rule.exec_err_state,
  missingSeriesEvalsToResolve: rule.missing_series_evals_to_resolve ?? 2,
  intervalMs: rule.interval_s * 1000,
  resendDelayMs: rule.resend_delay_s * 1000,
  resolvedRetentionMs: rule.resolved_retention_s * 1000,
});

const resultOf = ({
  labels,
  state,
}: {
  readonly labels: Labels;
  readonly state: ResultState;
}): GrafanaResult => ({
  labels: LabelSet.fromObject({ ...labels, alertname: RULE }),
  annotations: LabelSet.empty,
  resultFingerprint: LabelSet.fromObject(labels).fingerprint,
  state,
  values: new Map(),
  error: state === 'Error' ? 'the source is away' : '',
  origin: LabelSet.empty,
});

const restarted = (instances: GrafanaInstances): GrafanaInstances =>
  new Map(
    [...instances].flatMap(([fingerprint, instance]) => {
      const restored = decodeGrafanaInstance(encodeGrafanaInstance(instance));
      return restored === undefined ? [] : [[fingerprint, restored]];
    }),
  );

function shown({ after, isGone }: GrafanaTransition, { due }: GrafanaEvaluation): Expected {
  const { endsAt, labels, reason, resolvedAt, startsAt, state } = after;
  const alert = due.find(({ instance }) => instance === after);
  return {
    labels: JSON.parse(labels.filter((name) => name !== 'alertname').json) as Labels,
    state,
    reason,
    starts_at: startsAt / 1000,
    ends_at: endsAt / 1000,
    ...(resolvedAt === undefined ? {} : { resolved_at: resolvedAt / 1000 }),
    sent: alert !== undefined,
    ...(alert === undefined ? {} : { sent_alertname: alert.labels.get('alertname') ?? '' }),
    ...(isGone ? { evicted: true } : {}),
  };
}

/** In one order; without the name of a message that the case does not tell. */
const textOf = (list: readonly Expected[], expected: readonly Expected[]): string => {
  const isNamed = new Set(
    expected.filter((each) => each.sent_alertname !== undefined).map((each) => labelsText(each)),
  );
  const texts = list.map((each) => {
    const { ends_at, evicted = false, reason, resolved_at, sent, sent_alertname, starts_at, state } = each;
    const name = isNamed.has(labelsText(each)) ? sent_alertname : undefined;
    return [labelsText(each), state, reason, starts_at, ends_at, resolved_at, sent, name, evicted].join(' ');
  });
  return texts.toSorted().join('; ');
};
const labelsText = ({ labels }: Expected): string => LabelSet.fromObject(labels).json;

function judge(each: Case): string | undefined {
  const timing = timingOf(each);
  let instances: GrafanaInstances = new Map();
  for (const { action, expect, results = [], t } of each.steps) {
    if (action === 'restart') {
      instances = restarted(instances);
      continue;
    }
    const evaluation =
      action === undefined
        ? evaluateGrafanaRule(instances, results.map(resultOf), timing, t * 1000)
        : resetGrafanaRule(instances, RESET_REASONS[action], t * 1000);
    ({ instances } = evaluation);
    const found = textOf(
      evaluation.transitions.map((transition) => shown(transition, evaluation)),
      expect,
    );
    const expected = textOf(expect, expect);
    if (found !== expected) return `t=${t}: expected ${expected}, found ${found}`;
  }
  return undefined;
}

export const set: ConformanceSet = {
  area: 'scheduler',
  name: 'grafana-state-machine',
  run(dir) {
    const { cases } = JSON.parse(readFileSync(join(dir, 'scheduler/grafana-state-machine.json'), 'utf8')) as {
      readonly cases: readonly Case[];
    };
    const failed: CaseNote[] = [];
    for (const each of cases) {
      const why = judge(each);
      if (why !== undefined) failed.push({ case: each.id, why });
    }
    return { passed: cases.length - failed.length, failed, notCovered: [] };
  },
};
