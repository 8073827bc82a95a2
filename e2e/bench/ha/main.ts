/**
 * @module e2e/bench/ha
 *
 * `npm run bench:ha`: the same high availability scenarios against clusters of Debian's Alertmanager and
 * clusters of ours, all sides of one scenario at the same time, so that a busy machine is busy for all.
 *
 *     npm run bench:ha -- --scenario kill --replicas 3 --only tocsin
 *
 * `--peer-timeout SECONDS` sets `--cluster.peer-timeout` of all clusters. The default is Alertmanager's, 15.
 */
import { parseArgs } from 'node:util';
import { Stage } from '../../support/processes.ts';
import { HaCluster, SIDES, type Side } from './ha-cluster.ts';
import { haScenarios, sidesOf, usualShape, type Figure, type HaScenario } from './scenarios.ts';

/** Limit for one scenario with one size. */
const LIMIT_MS = 15 * 60_000;

const TITLES: Readonly<Record<Side, string>> = {
  real: 'real',
  tocsin: 'tocsin',
  receivers: 'tocsin, own receivers',
};

interface Row {
  readonly what: string;
  readonly unit: string;
  readonly figures: Map<Side, Figure>;
}

const { values } = parseArgs({
  options: {
    scenario: { type: 'string', multiple: true },
    replicas: { type: 'string', multiple: true },
    only: { type: 'string', multiple: true },
    'peer-timeout': { type: 'string', default: '15' },
  },
});
const peerTimeoutMs = Number(values['peer-timeout']) * 1000;
if (!(peerTimeoutMs > 0))
  throw new Error(`--peer-timeout ${values['peer-timeout']}: expected seconds, greater than 0`);

/** Throws an error that names what there is when something else was asked for. */
function chosen<T extends string>(
  option: string,
  asked: readonly string[] | undefined,
  all: readonly T[],
): T[] {
  const unknown = asked?.find((each) => !all.includes(each as T));
  if (unknown !== undefined) throw new Error(`--${option} ${unknown}: expected one of ${all.join(', ')}`);
  return all.filter((each) => asked?.includes(each) ?? true);
}

/** Those that run; a bench that is interrupted leaves no clusters behind. */
const stages = new Set<Stage>();

async function runSide(scenario: HaScenario, side: Side, replicas: number): Promise<readonly Figure[]> {
  const stage = new Stage();
  stages.add(stage);
  let limit: NodeJS.Timeout | undefined;
  try {
    const late = new Promise<never>((_, reject) => {
      limit = setTimeout(
        () => reject(new Error(`still running after ${LIMIT_MS / 60_000} minutes`)),
        LIMIT_MS,
      );
    });
    const run = async (): Promise<readonly Figure[]> =>
      scenario.run(
        await HaCluster.start(stage, side, { ...usualShape, ...scenario.shape, replicas, peerTimeoutMs }),
      );
    return await Promise.race([run(), late]);
  } finally {
    clearTimeout(limit);
    await stage.end();
    stages.delete(stage);
  }
}

const shown = (value: number): string =>
  value >= 100 || value % 1 === 0 ? value.toFixed(0) : value.toFixed(2);

function cell(figure: Figure | undefined, side: Side): string {
  if (figure === undefined) return '';
  const isMissed = side !== 'real' && figure.goal !== undefined && figure.value > figure.goal;
  return `${shown(figure.value)}${isMissed ? ' MISSED' : ''}`;
}

function print(rows: readonly Row[], sides: readonly Side[]): void {
  const line = (cells: readonly string[]): void => console.log(`| ${cells.join(' | ')} |`);
  line(['what', 'unit', ...sides.map((side) => TITLES[side]), 'times better', 'goal']);
  line(Array<string>(sides.length + 4).fill('---'));
  for (const { what, unit, figures } of rows) {
    const [real, ours] = [figures.get('real'), figures.get('tocsin')];
    const ratio =
      real === undefined || ours === undefined || ours.value === 0 ? '' : shown(real.value / ours.value);
    const goal = [...figures.values()].find((each) => each.goal !== undefined)?.goal;
    line([
      what,
      unit,
      ...sides.map((side) => cell(figures.get(side), side)),
      ratio,
      goal === undefined ? '' : shown(goal),
    ]);
  }
}

async function main(): Promise<void> {
  const names = chosen(
    'scenario',
    values.scenario,
    haScenarios.map(({ name }) => name),
  );
  const sides = chosen('only', values.only, SIDES);
  const sizes = chosen('replicas', values.replicas, ['2', '3', '5', '9']).map(Number);
  const rows: Row[] = [];
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => {
      print(rows, sides);
      void Promise.all([...stages].map((stage) => stage.end())).finally(() => process.exit(130));
    });
  }
  for (const scenario of haScenarios.filter(({ name }) => names.includes(name))) {
    for (const replicas of scenario.replicas.filter((size) => sizes.includes(size))) {
      const title = `${scenario.name}, ${replicas} replicas`;
      const startedAt = Date.now();
      const run = async (side: Side): Promise<void> => {
        for (const figure of await runSide(scenario, side, replicas)) {
          const what = `${title}: ${figure.what}`;
          let row = rows.find((each) => each.what === what);
          if (row === undefined) rows.push((row = { what, unit: figure.unit, figures: new Map() }));
          row.figures.set(side, figure);
        }
      };
      // A failure of one side is reported, and the others continue.
      const runAll = sidesOf(scenario, sides).map((side) =>
        run(side).catch((error: unknown) => {
          process.exitCode = 1;
          console.error(`${title}, ${TITLES[side]}:`, error);
        }),
      );
      await Promise.all(runAll);
      console.error(`${title}: ${Math.round((Date.now() - startedAt) / 1000)} s`);
    }
  }
  print(rows, sides);
}

await main();
// A connection to a replica that was killed would keep the process for minutes.
process.exit();
