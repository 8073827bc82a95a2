/**
 * What a notification costs, beside Debian's Alertmanager; what one destination that hangs does to the others; and
 * what is left of pending notifications when processes are killed.
 */
import { parseArgs } from 'node:util';
import { chosen, onStage, printHead, printRow, shown } from '../run.ts';
import { notifyScenarios, type Figure } from './scenarios.ts';

export async function benchNotify(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: { scenario: { type: 'string', multiple: true }, scale: { type: 'string', default: '1' } },
  });
  const names = chosen(
    '--scenario',
    values.scenario,
    notifyScenarios.map(({ name }) => name),
  );
  printHead(['what', 'unit', 'value', 'goal']);
  for (const { name, run } of notifyScenarios.filter((each) => names.includes(each.name)))
    await onStage(name, async (stage) => {
      for (const figure of await run(stage, Number(values.scale)))
        printRow([figure.what, figure.unit, shown(figure.value), goalOf(figure)]);
    });
}

function goalOf({ value, goal }: Figure): string {
  if (goal === undefined) return '';
  const isMet = 'atLeast' in goal ? value >= goal.atLeast : value <= goal.atMost;
  const text = 'atLeast' in goal ? `>= ${goal.atLeast}` : `<= ${goal.atMost}`;
  return isMet ? text : `${text} MISSED`;
}
