/**
 * The same rules are evaluated by Debian's Prometheus, by vmalert and by our scheduler, the last two over the same
 * kind of Prometheus. They run one after the other, because what counts is what each leaves of the machine.
 */
import { parseArgs } from 'node:util';
import { chosen, onStage, printHead, printRow, ratioOf, shown } from '../run.ts';
import { SIDES, type Side } from './evaluators.ts';
import { isThere, rulesScenarios, type Figure } from './scenarios.ts';

interface Row {
  readonly figure: Figure;
  readonly values: Map<Side, number>;
}

export async function benchRules(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: {
      scenario: { type: 'string', multiple: true },
      only: { type: 'string', multiple: true },
      scale: { type: 'string', default: '1' },
    },
  });
  const names = chosen(
    '--scenario',
    values.scenario,
    rulesScenarios.map(({ name }) => name),
  );
  const wanted = chosen('--only', values.only, SIDES).filter(isThere);
  const rows = new Map<string, Row>();
  for (const { name, run, sides } of rulesScenarios.filter((each) => names.includes(each.name)))
    for (const side of sides.filter((each) => wanted.includes(each)))
      await onStage(`${name}, ${side}`, async (stage) => {
        for (const figure of await run(stage, side, Number(values.scale))) {
          const row = rows.get(figure.what) ?? { figure, values: new Map<Side, number>() };
          rows.set(figure.what, row);
          row.values.set(side, figure.value);
        }
      });
  printHead(['what', 'unit', ...SIDES, 'prometheus / tocsin', 'vmalert / tocsin', 'goal']);
  for (const row of rows.values()) printRow(cellsOf(row));
}

function cellsOf({ figure, values }: Row): string[] {
  const ours = values.get('tocsin');
  const isMissed = ours !== undefined && figure.goal !== undefined && ours > figure.goal;
  return [
    figure.what,
    figure.unit,
    ...SIDES.map((side) => `${shown(values.get(side))}${side === 'tocsin' && isMissed ? ' MISSED' : ''}`),
    ratioOf(values.get('prometheus'), ours),
    ratioOf(values.get('vmalert'), ours),
    figure.goal === undefined ? '' : `<= ${shown(figure.goal)}`,
  ];
}
