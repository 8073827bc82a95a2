/**
 * `npm run deploy:verify -- SET-UP`: starts a set-up of deploy/compose, or the manifests of Kubernetes to try out,
 * as plain processes, and says whether people get one notification.
 */
import { messageOf } from '@tocsin/kernel';
import { Stage } from '../support/processes.ts';
import { readSetUp, setUps } from './compose.ts';
import { readOverlay } from './kubernetes.ts';
import { verifySetUp } from './processes.ts';

const KUBERNETES = 'kubernetes';
const LOG_LINES_SHOWN = 15;
const wanted = process.argv[2] ?? '';
if (![...setUps, KUBERNETES].includes(wanted)) {
  console.error(`usage: npm run deploy:verify -- ${[...setUps, KUBERNETES].join('|')}`);
  process.exit(2);
}
const stage = new Stage();
try {
  const { code, output } = await verifySetUp(
    stage,
    wanted,
    wanted === KUBERNETES ? readOverlay('try') : readSetUp(wanted, stage.dir),
  );
  console.log(output.trimEnd());
  if (code !== 0) throw new Error(`verify.sh ended with ${code}`);
} catch (error) {
  console.log(stage.lastLines(LOG_LINES_SHOWN));
  console.error(messageOf(error));
  process.exitCode = 1;
} finally {
  await stage.end();
}
