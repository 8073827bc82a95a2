/**
 * npm run fuzz:receivers -- [--seconds N] [--seed S]: random receiver blocks for Debian's Alertmanager and for
 * ours, until the time is over: who takes them, and what is sent to whom. `--seed S/3 --only c12` repeats one.
 * Needs the bundles (`npm run build`). A finding ends with status 1.
 */
import { parseArgs } from 'node:util';
import { seededRandom } from '@tocsin/kernel';
import { Stage } from '../support/processes.ts';
import { differences } from './compare.ts';
import { isKnownRefusal } from './known-differences.ts';
import { oddFiles } from './odd-files.ts';
import { CaseMaker, settingsUnknownTo } from './random-cases.ts';
import { configurationOf } from './request-case.ts';
import { sendBoth } from './run.ts';
import { judgeBoth, refusesMore } from './verdicts.ts';

const CASES = 400;
const FILES = 800;
const LINES_SHOWN = 3;

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '60' },
    seed: { type: 'string', default: String(Date.now()) },
    only: { type: 'string' },
  },
});
const end = Date.now() + Number(values.seconds) * 1000;
const findings = new Map<string, string[]>();
/** Together with those alike: of other cases, and other places of a list. */
const note = (kind: string, line: string): void =>
  void findings.set(kind, [...(findings.get(kind) ?? []), line]);
const unknown = await onStage(settingsUnknownTo);
const files = oddFiles();
const counts = { cases: 0, requests: 0, files: 0 };

for (let round = 0; round === 0 || Date.now() < end; round++) {
  const seed = round === 0 ? values.seed : `${values.seed}/${round}`;
  console.log(`seed ${seed}`);
  await onStage((stage) => runRound(stage, seed));
}
console.log(`${counts.cases} cases, ${counts.requests} requests, ${counts.files} files`);
for (const [kind, lines] of findings)
  console.log([`\n${kind}: ${lines.length}`, ...lines.slice(0, LINES_SHOWN)].join('\n  '));
process.exit(findings.size > 0 ? 1 : 0);

async function onStage<T>(play: (stage: Stage) => Promise<T>): Promise<T> {
  const stage = new Stage();
  try {
    return await play(stage);
  } catch (error) {
    console.error(stage.lastLines(LINES_SHOWN).slice(-5_000));
    throw error;
  } finally {
    await stage.end();
  }
}

async function runRound(stage: Stage, seed: string): Promise<void> {
  const random = seededRandom(seed);
  const odd = Array.from({ length: FILES }, () => files[random.below(files.length)]).flatMap(
    (each) => each ?? [],
  );
  const made = Array.from({ length: CASES }, (_, index) =>
    new CaseMaker(`${seed}/${index}`, `c${index}`, unknown).make(),
  );
  const cases = made.filter(({ id }) => values.only === undefined || values.only === id);
  const texts = [
    ...cases.map(configurationOf),
    ...(values.only === undefined ? odd.map(({ text }) => text) : []),
  ];
  const verdicts = await judgeBoth(stage, texts);
  for (const [index, verdict] of verdicts.entries()) {
    const what = cases[index]?.id ?? odd[index - cases.length]?.what ?? '';
    if (refusesMore(verdict) && !isKnownRefusal(verdict.ours ?? ''))
      note(`refused: ${what.split(' ')[0]}`, `${seed} ${what}: ${verdict.ours}`);
  }
  const good = cases.filter(
    (_, index) => verdicts[index]?.theirs === undefined && verdicts[index]?.ours === undefined,
  );
  const pairs = await sendBoth(stage, good, { waitMs: 3_000, lateMs: 8_000 });
  for (const pair of pairs) {
    counts.requests += pair.theirs.length;
    for (const line of differences(pair)) {
      const place = line.replace(/^#\d+/, '').replace(/:.*/s, '').replace(/\.\d+/g, '.N');
      note(`${pair.case.integration} ${place}`, `${seed} ${pair.case.id} ${line}`);
    }
  }
  counts.cases += good.length;
  counts.files += texts.length;
}
