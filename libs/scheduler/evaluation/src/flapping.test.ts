import { LabelSet } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import { Flapping } from './flapping.ts';
import { evaluateRule } from './prometheus-state.ts';
import type { Instances } from './prometheus-state.ts';

const MINUTE = 60_000;
const NOON = 1_795_341_600_000;
const labels = LabelSet.fromObject({ alertname: 'A' });

/**
 * Evaluates once a minute. In `conditions`, `x` means that the condition is met. Returns what people see: `F` for
 * firing.
 */
function seen(conditions: string, flapping: Flapping, before: Instances = new Map()): string {
  let instances = before;
  let shown = '';
  for (const [minute, condition] of [...conditions].entries()) {
    const now = NOON + minute * MINUTE;
    const active = condition === 'x' ? [{ labels, annotations: LabelSet.empty, value: 1 }] : [];
    const timing = { forMs: 0, keepFiringForMs: 0, intervalMs: MINUTE, resendDelayMs: MINUTE, limit: 0 };
    const dampedMs = (fingerprint: string): number => flapping.dampedMs(fingerprint, now);
    const evaluation = evaluateRule(instances, active, { ...timing, dampedMs }, now);
    for (const { after, before: known, fingerprint } of evaluation.changes) {
      const firedAt = known?.state.kind === 'firing' ? known.state.firedAt : undefined;
      flapping.record(fingerprint, firedAt, after?.state.kind === 'firing', now);
    }
    instances = evaluation.instances;
    const kind = instances.get(labels.fingerprint)?.state.kind;
    shown += kind === 'firing' || kind === 'keeping' ? 'F' : '.';
  }
  return shown;
}
const pages = (shown: string): number => shown.match(/F+/g)?.length ?? 0;

describe('a flapping alert', () => {
  it('causes two notifications instead of many with a hold-down, and ends after it has been calm for that long', () => {
    const restless = 'x.'.repeat(90);
    expect(pages(seen(restless, new Flapping(0)))).toBe(90);
    const shown = seen(`${restless}${'.'.repeat(20)}`, new Flapping(10 * MINUTE));
    expect(pages(shown)).toBe(2);
    expect(shown).toMatch(/^F\.F+\.+$/);
    // The condition is last met in minute 178, so it is first gone in the following one.
    expect(shown.lastIndexOf('F')).toBe(178 + 10);
  });

  it('is not damped if it ended only once, or fired again after a calm hour', () => {
    const shown = seen(`xxx${'.'.repeat(80)}xxx${'.'.repeat(80)}xxx...`, new Flapping(10 * MINUTE));
    expect(shown).toBe(`FFF${'.'.repeat(80)}FFF${'.'.repeat(80)}FFF...`);
  });

  it('has a score, which counts how often it started or stopped firing within the last hour', () => {
    const flapping = new Flapping(0);
    seen('xxxx', flapping);
    expect(flapping.score(labels.fingerprint, NOON + 4 * MINUTE)).toBe(0);
    seen('xx.x.x', flapping);
    expect(flapping.score(labels.fingerprint, NOON + 6 * MINUTE)).toBe(5);
    expect(flapping.highestScore(NOON + 62 * MINUTE)).toBe(3);
    expect(flapping.highestScore(NOON + 120 * MINUTE)).toBe(0);
  });

  it('is still damped after a restart', () => {
    const before = new Flapping(10 * MINUTE);
    const at = { activeAt: NOON, firedAt: NOON };
    const damped = {
      labels,
      annotations: LabelSet.empty,
      value: 1,
      state: { kind: 'keeping', ...at, since: NOON } as const,
      lastSentAt: undefined,
      validUntil: 0,
      traceparent: '',
    };
    before.restore(labels.fingerprint, NOON);
    expect(seen('.....x......', before, new Map([[labels.fingerprint, damped]]))).toBe('FFFFFFFFFFFF');
  });
});
