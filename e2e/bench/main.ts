/**
 * @module e2e/bench
 *
 * `npm run bench`: our alertmanager beside Debian's, both started here, one after the other under the
 * same load. What counts is CPU time of the server process, read from /proc, and the ratio of the two:
 * wall time depends on what else the machine does. `npm run bench -- NAME` runs one of them.
 *
 * `npm run bench -- sizing` measures whole installations instead, and prints the table of docs/operations/sizing.md.
 *
 * `npm run bench -- overload [ROW…]` shows whether people are notified by replicas that are short of CPU or memory.
 * The rows are pauses, small-log, large-log, storm, installation, kube-prometheus and restart. Several commands may run
 * side by side, but `restart` needs a free core.
 *
 *     --only tocsin|real   runs one of the programs; REAL_ALERTMANAGER=FILE names another real one
 *     --dist FOLDER        runs the dist/apps of another build
 *     --signals            limits CPU with SIGSTOP and SIGCONT, even if it may create cgroups
 *
 * It ends with 0 if all goals were met, with 1 if one was missed, and with 2 if none was missed but one was not measured.
 */
import { Stage } from '../support/processes.ts';
import { closeConnections, type Row, type RowOf } from './bench-stage.ts';
import { benchCells } from './cells.ts';
import { benchConsole } from './console.ts';
import { benchInhibition } from './inhibition.ts';
import { benchIntake } from './intake.ts';
import { benchLatency } from './latency.ts';
import { benchListing } from './listing.ts';
import { benchNewAlerts } from './new-alerts.ts';
import { benchNotifications } from './notifications.ts';
import { benchOverload } from './overload/overload.ts';
import { benchReplay } from './replay.ts';
import { benchRest } from './rest.ts';
import { benchSilences } from './silences.ts';
import { benchSingle } from './single.ts';
import { benchSizing } from './sizing.ts';
import { benchStandby } from './standby.ts';
import { benchStart } from './start.ts';
import { benchTenants } from './tenants.ts';
import { benchUnchanged } from './unchanged.ts';

const BENCHES: Readonly<Record<string, (stage: Stage, row: RowOf) => Promise<void>>> = {
  intake: benchIntake,
  single: benchSingle,
  new: benchNewAlerts,
  listing: benchListing,
  notifications: benchNotifications,
  standby: benchStandby,
  unchanged: benchUnchanged,
  silences: benchSilences,
  inhibition: benchInhibition,
  latency: benchLatency,
  start: benchStart,
  rest: benchRest,
  console: benchConsole,
  tenants: benchTenants,
  cells: benchCells,
  replay: benchReplay,
};

async function main(): Promise<void> {
  const wanted = process.argv.slice(2);
  const rows: Row[] = [];
  const row: RowOf = (what, unit, isRate, goal) => {
    let found = rows.find((each) => each.what === what);
    if (found === undefined)
      rows.push((found = { what, unit, isRate, values: new Map(), ...(goal === undefined ? {} : { goal }) }));
    return found;
  };
  const stage = new Stage();
  try {
    for (const [name, run] of Object.entries(BENCHES))
      if (wanted.length === 0 || wanted.includes(name)) await run(stage, row);
  } catch (error) {
    console.error(stage.lastLines(5));
    throw error;
  } finally {
    await stage.end();
    closeConnections();
  }
  console.log('| what | unit | real | tocsin | times better | goal |\n| --- | --- | --- | --- | --- | --- |');
  for (const { what, unit, values, isRate, goal } of rows) {
    const [real = 0, ours = 0] = [values.get('real'), values.get('tocsin')];
    const ratio = isRate ? ours / real : real / ours;
    const shown = (value: number): string => (value >= 100 ? String(Math.round(value)) : value.toFixed(2));
    if (!values.has('real'))
      console.log(
        `| ${what} | ${unit} | | ${shown(ours)} | | ${goal === undefined ? '' : `${goal} ${unit}`} |`,
      );
    else
      console.log(
        `| ${what} | ${unit} | ${shown(real)} | ${shown(ours)} | ${ratio.toFixed(2)} | ${goal ?? ''} |`,
      );
  }
}

if (process.argv[2] === 'overload') await benchOverload(process.argv.slice(3));
else await (process.argv[2] === 'sizing' ? benchSizing() : main());
