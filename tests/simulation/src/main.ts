/**
 * Runs simulations. `npm run sim -- --scenario partition --seed 123 --trace` replays one run. `--seeds 200`
 * plays 200 seeds of each scenario, `--minutes 5` as many as fit into the time, and `--nightly` does that for
 * an hour on every core, with seeds that no earlier night has used. `--mutants` plants bugs in the product, one at a
 * time, and fails if the seeds of that night miss one.
 */
import { parseArgs } from 'node:util';
import { huntMutants } from './mutants/hunt.ts';
import { firstSeedOfTonight, nightly } from './nightly.ts';
import { run, runTwice, type AnyScenario, type RunReport } from './run.ts';
import { scenarios } from './scenarios/scenarios.ts';
import { addTo, idleMechanismsText, textOf, type Tally } from './tally.ts';
import { timeline } from './timeline.ts';

const { values } = parseArgs({
  options: {
    scenario: { type: 'string', default: 'all' },
    seed: { type: 'string' },
    seeds: { type: 'string' },
    minutes: { type: 'string' },
    trace: { type: 'boolean', default: false },
    twice: { type: 'boolean', default: false },
    nightly: { type: 'boolean', default: false },
    mutants: { type: 'boolean', default: false },
  },
});

const NIGHT_MINUTES = 60;
/** Maximum number of violations to print. A bug usually causes many in one run, and the trace shows all. */
const VIOLATIONS_SHOWN_MAX = 3;

const chosen = scenarios.filter(({ name }) => values.scenario === 'all' || name === values.scenario);
if (chosen.length === 0) {
  const known = scenarios.map(({ name, about }) => `  ${name.padEnd(16)} ${about}`).join('\n');
  process.stderr.write(`--scenario: expected all or one of\n${known}\n`);
  process.exit(2);
}

const numberOf = (option: 'seed' | 'seeds' | 'minutes', otherwise: number): number => {
  const number = Number(values[option] ?? otherwise);
  if (number > 0) return number;
  process.stderr.write(`--${option} ${values[option] ?? ''}: expected a number greater than 0\n`);
  process.exit(2);
};

if (values.mutants)
  process.exit((await huntMutants(values.scenario, numberOf('seed', firstSeedOfTonight()))) ? 0 : 1);

const first = numberOf('seed', 1);
const minutes = numberOf('minutes', values.nightly ? NIGHT_MINUTES : Infinity);
const last = first + numberOf('seeds', minutes === Infinity ? 1 : Infinity) - 1;

const tally: Tally = new Map();
const isWhole = values.nightly ? await nightly(values.scenario, minutes, tally) : await play();
// In a nightly run, the parent process prints the totals.
if (process.send === undefined) process.stdout.write(textOf(tally));
if (values.nightly) process.stdout.write(idleMechanismsText(tally));
process.exitCode = isWhole && [...tally.values()].every(({ red }) => red.length === 0) ? 0 : 1;
process.disconnect?.();

async function play(): Promise<boolean> {
  const endAt = performance.now() + minutes * 60_000;
  for (const [scenario, seed] of runs()) {
    if (performance.now() >= endAt) break;
    const startedAt = performance.now();
    const report = await (values.twice ? runTwice : run)(scenario, seed);
    if (values.trace) process.stdout.write(`${timeline(report.lines, report.nodes)}\n`);
    process.stdout.write(violationTexts(report));
    const { violations, mechanisms, notifications, excused, simulatedMs } = report;
    const result = {
      scenario: scenario.name,
      seed,
      violated: [...new Set(violations.map(({ claim }) => claim))],
      notifications,
      excused: excused.length,
      simulatedMs,
      mechanisms,
      tookMs: performance.now() - startedAt,
    };
    addTo(tally, result);
    process.send?.(result);
  }
  return true;
}

/** With a time limit, all scenarios get the same share. */
function* runs(): Iterable<readonly [AnyScenario, number]> {
  if (last === Infinity) {
    for (let seed = first; ; seed++) for (const scenario of chosen) yield [scenario, seed];
  }
  for (const scenario of chosen) for (let seed = first; seed <= last; seed++) yield [scenario, seed];
}

function violationTexts({ violations, scenario, seed, replay }: RunReport): string {
  const more = violations.length - VIOLATIONS_SHOWN_MAX;
  return violations
    .slice(0, VIOLATIONS_SHOWN_MAX)
    .map(
      ({ claim, at, what }) =>
        `${claim} violated by ${scenario} seed ${seed} at ${Math.round(at)} ms: ${what}\n`,
    )
    .concat(violations.length === 0 ? [] : [`    ${more > 0 ? `${more} more; ` : ''}${replay}\n`])
    .join('');
}
