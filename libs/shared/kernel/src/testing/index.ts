/** A logger, a meter and a tracer that record everything, for tests. They are exported as `@tocsin/kernel/testing`. */
import type { Grant, Identity, Role } from '../identity.ts';
import type { Meter, MetricSpec } from '../metrics.ts';
import type { LogFacts, Logger, LogLevel } from '../seams.ts';
import type { Tracer } from '../tracing.ts';

interface CapturedLine {
  readonly level: LogLevel;
  readonly message: string;
  /** Includes facts that were added by `with`. */
  readonly facts: LogFacts;
}

export interface CaptureLogger extends Logger {
  /** All lines, oldest first, including those of loggers created by `with`. */
  readonly lines: readonly CapturedLine[];
}

export function captureLogger(): CaptureLogger {
  const lines: CapturedLine[] = [];
  const make = (shared: LogFacts): CaptureLogger => {
    const at =
      (level: LogLevel) =>
      (message: string, facts: LogFacts = {}) => {
        lines.push({ level, message, facts: { ...shared, ...facts } });
      };
    const withFacts = (facts: LogFacts): Logger => make({ ...shared, ...facts });
    return {
      lines,
      debug: at('debug'),
      info: at('info'),
      warn: at('warn'),
      error: at('error'),
      with: withFacts,
    };
  };
  return make({});
}

export interface CapturedSpan {
  name: string;
  readonly traceparent: string;
  /** Empty for the first span of a trace. */
  readonly parent: string;
  readonly links: readonly string[];
  readonly startedAt: number | undefined;
  readonly attributes: Record<string, unknown>;
  error?: string | undefined;
  isEnded: boolean;
}

export interface CaptureTracer extends Tracer {
  /** All spans in the order of their creation. */
  readonly spans: readonly CapturedSpan[];
}

/** Like the default sampler, it samples every new trace and follows the decision of a parent. */
export function captureTracer(): CaptureTracer {
  const spans: CapturedSpan[] = [];
  return {
    isOn: true,
    spans,
    start({ name }, { attributes, links = [], parent = '', startedAt } = {}) {
      const id = (spans.length + 1).toString(16).padStart(16, '0');
      const [, traceId = id + id, , flags = '01'] = parent.split('-');
      const traceparent = `00-${traceId}-${id}-${flags}`;
      const span: CapturedSpan = {
        name,
        traceparent,
        parent,
        links,
        startedAt,
        attributes: { ...attributes },
        isEnded: false,
      };
      spans.push(span);
      return {
        traceparent,
        set: (more) => void Object.assign(span.attributes, more),
        rename: (to) => void (span.name = to),
        end: (error) => void Object.assign(span, { error, isEnded: true }),
      };
    },
  };
}

export interface CaptureMeter extends Meter {
  /**
   * Returns the sum of a counter, the last value of a gauge, or the sum of all observations. 0 if nothing was
   * recorded. Metrics are compared by name.
   */
  value(spec: Pick<MetricSpec, 'name'>, labels?: Readonly<Record<string, string>>): number;
  /** Returns all observations of a histogram or summary, oldest first. */
  observations(spec: Pick<MetricSpec, 'name'>, labels?: Readonly<Record<string, string>>): readonly number[];
  /** Tells whether a value was recorded and not removed since. */
  has(spec: Pick<MetricSpec, 'name'>, labels?: Readonly<Record<string, string>>): boolean;
  /** Runs the functions that were passed to `onCollect`, like a scrape. */
  collect(): void;
}

export function captureMeter(): CaptureMeter {
  const series = new Map<string, { value: number; observed: number[] }>();
  const collectors: (() => void)[] = [];
  const keyOf = (spec: Pick<MetricSpec, 'name'>, labels: Readonly<Record<string, string>> = {}): string => {
    const [first, ...others] = Object.keys(labels);
    // Simulations record millions of values, and most metrics have at most one label, so these cases are
    // fast.
    if (first === undefined) return spec.name;
    if (others.length === 0) return `${spec.name} ${first} ${labels[first]}`;
    return JSON.stringify([
      spec.name,
      Object.entries(labels).toSorted(([left], [right]) => (left < right ? -1 : 1)),
    ]);
  };
  const at = (
    spec: Pick<MetricSpec, 'name'>,
    labels: Readonly<Record<string, string>> = {},
  ): { value: number; observed: number[] } => {
    const key = keyOf(spec, labels);
    const found = series.get(key);
    if (found !== undefined) return found;
    const added = { value: 0, observed: [] };
    series.set(key, added);
    return added;
  };
  return {
    add: (spec, value, labels) => void (at(spec, labels).value += value),
    set: (spec, value, labels) => void (at(spec, labels).value = value),
    observe: (spec, value, labels) => {
      const one = at(spec, labels);
      one.value += value;
      one.observed.push(value);
    },
    tally: (spec, sum, _count, labels) => void (at(spec, labels).value += sum),
    remove: (spec, labels) => void series.delete(keyOf(spec, labels)),
    declare: () => undefined,
    onCollect: (collect) => void collectors.push(collect),
    value: (spec, labels) => series.get(keyOf(spec, labels))?.value ?? 0,
    has: (spec, labels) => series.has(keyOf(spec, labels)),
    observations: (spec, labels) => at(spec, labels).observed,
    collect: () => {
      for (const collect of collectors) collect();
    },
  };
}

/** A grant for the default tenant, and for alerts with these labels. */
export const grantOf = (role: Role, labels: Readonly<Record<string, string>> = {}): Grant => ({
  role,
  tenants: [''],
  matchers: Object.entries(labels).map(([name, value]) => ({
    name,
    type: '=',
    value,
    matches: (given) => given === value,
    toString: () => `${name}="${value}"`,
  })),
});

/** Somebody who has signed in. */
export const annWith = (...grants: readonly Grant[]): Identity => ({
  name: 'ann',
  method: 'oidc',
  groups: [],
  grants,
});

export { MemoryLedger } from './memory-ledger.ts';
