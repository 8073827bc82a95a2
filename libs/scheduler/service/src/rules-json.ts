/**
 * @module scheduler-service/rules-json
 *
 * Formats rules and alerts like the Prometheus API (tests/conformance/spec/rules.md 7.1). The text is generated in slices,
 * so that an answer with a hundred thousand alerts does not delay evaluations. Label sets provide their
 * labels as finished JSON in the right order.
 */
import type { WallMs } from '@tocsin/kernel';
import { formatNanos, instantOf } from '@tocsin/model';
import type { GrafanaRule, Rule } from '@tocsin/scheduler-evaluation';
import type { ShownGroup } from './rules/group-runner.ts';
import { isAlerting } from './rules/rule-runner.ts';
import type { ShownRule, ShownAlert } from './rules/rule-runner.ts';
import type { PageGroup, RulesPage } from './rules-query.ts';

/** Number of characters in a slice. */
const SLICE_LENGTH = 64 * 1024;

/** Fields that an API adds to those of Prometheus. */
interface RulesView {
  /** If undefined, `alerts` is null. */
  readonly alertsOf: ((rule: ShownRule) => Iterable<ShownAlert>) | undefined;
  readonly ofGroup?: (group: PageGroup) => object;
  readonly ofRule?: (rule: ShownRule) => object;
  /** Next to the groups. */
  readonly ofAll?: () => object;
}

export const rulesJson = (page: RulesPage, view: RulesView): AsyncGenerator<string> =>
  inSlices(rulesPieces(page, view));

/** Contains the pending and firing alerts of all rules. */
export const alertsJson = (groups: readonly ShownGroup[]): AsyncGenerator<string> =>
  inSlices(alertsPieces(groups));

/** The reader waits between slices, so other tasks can run. */
async function* inSlices(pieces: Iterable<string>): AsyncGenerator<string> {
  let slice = '';
  for (const piece of pieces) {
    slice += piece;
    if (slice.length < SLICE_LENGTH) continue;
    yield slice;
    slice = '';
  }
  yield slice;
}

function* rulesPieces(page: RulesPage, view: RulesView): Generator<string> {
  const { alertsOf, ofAll, ofGroup, ofRule } = view;
  yield '{"status":"success","data":{"groups":[';
  let separator = '';
  for (const each of page.groups) {
    yield `${separator}${groupHead(each.group)}${further(ofGroup?.(each))},"rules":[`;
    separator = ',';
    let between = '';
    for (const runner of each.rules) {
      yield `${between}{${ruleFields(runner)}${further(ofRule?.(runner))}`;
      between = ',';
      if (isAlerting(runner.rule)) {
        yield ',"alerts":';
        if (alertsOf === undefined) yield 'null';
        else yield* alertList([alertsOf(runner)]);
      }
      yield '}';
    }
    yield ']}';
  }
  const token = page.nextToken === undefined ? {} : { groupNextToken: page.nextToken };
  yield `]${further({ ...token, ...ofAll?.() })}}}`;
}

/** Formats fields that follow others. */
const further = (fields: object = {}): string => {
  const text = JSON.stringify(fields).slice(1, -1);
  return text === '' ? '' : `,${text}`;
};

function* alertsPieces(groups: readonly ShownGroup[]): Generator<string> {
  yield '{"status":"success","data":{"alerts":';
  yield* alertList(groups.flatMap(({ runners }) => runners.map((runner) => runner.alerts())));
  yield '}}';
}

function* alertList(lists: readonly Iterable<ShownAlert>[]): Generator<string> {
  let separator = '';
  yield '[';
  for (const list of lists) {
    for (const alert of list) {
      yield separator + alertJson(alert);
      separator = ',';
    }
  }
  yield ']';
}

function alertJson(alert: ShownAlert): string {
  const { activeAt, annotations, flapScore = 0, keepFiringSince, labels, state, value } = alert;
  const since = keepFiringSince === undefined ? '' : `,"keepFiringSince":"${timeText(keepFiringSince)}"`;
  const flapping = flapScore === 0 ? '' : `,"flapScore":${flapScore}`;
  return (
    `{"labels":${labels.json},"annotations":${annotations.json},"state":${JSON.stringify(state)},` +
    `"activeAt":"${timeText(activeAt)}"${since}${flapping},"value":"${formatValue(value)}"}`
  );
}

function groupHead({ evaluationSeconds, file, intervalMs, lastEvaluation, limit, name }: ShownGroup): string {
  const head = {
    name,
    file,
    interval: intervalMs / 1000,
    limit,
    evaluationTime: evaluationSeconds,
    lastEvaluation: timeText(lastEvaluation),
  };
  return JSON.stringify(head).slice(0, -1);
}

function ruleFields({ rule, state, status }: ShownRule): string {
  const { evaluationSeconds, health, lastError, lastEvaluation } = status;
  const ofAlert =
    rule.kind === 'recording' || rule.kind === 'grafana-recording'
      ? []
      : [
          `"state":"${state}"`,
          `"duration":${rule.forMs / 1000}`,
          `"keepFiringFor":${rule.keepFiringForMs / 1000}`,
          `"annotations":${rule.annotations.json}`,
        ];
  return [
    `"type":"${isAlerting(rule) ? 'alerting' : 'recording'}"`,
    `"name":${JSON.stringify(rule.name)}`,
    `"query":${JSON.stringify(queryOf(rule))}`,
    `"labels":${rule.labels.json}`,
    ...ofAlert,
    `"health":"${health}"`,
    ...(lastError === '' ? [] : [`"lastError":${JSON.stringify(lastError)}`]),
    `"evaluationTime":${evaluationSeconds}`,
    `"lastEvaluation":"${timeText(lastEvaluation)}"`,
  ].join(',');
}

export const queryOf = (rule: Rule | GrafanaRule): string =>
  'expr' in rule ? rule.expr : JSON.stringify(rule.data.map(({ model }) => model));

/** Formats RFC 3339. Undefined becomes the zero time of Go. */
const timeText = (at: WallMs | undefined): string =>
  at === undefined ? '0001-01-01T00:00:00Z' : formatNanos(instantOf(at));

/**
 * Formats the value of an alert like strconv.FormatFloat(value, 'e', -1, 64) in Go: `1e+00`, `NaN`, `+Inf`.
 */
export function formatValue(value: number): string {
  if (Number.isNaN(value)) return 'NaN';
  if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf';
  return value
    .toExponential()
    .replace(/e([+-])(\d)$/, (_, sign: string, digit: string) => `e${sign}0${digit}`);
}
