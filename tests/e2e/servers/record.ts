/**
 * npm run record:servers: lets the real Alertmanager send to the odd servers, and saves its verdicts under its
 * version. `REAL_ALERTMANAGER` names the program; the default is that of Debian.
 */
import { writeFileSync } from 'node:fs';
import { Stage } from '../support/processes.ts';
import { notifyAll, realVersion } from './run.ts';
import { RECORDED_FILE, alertmanagerTrials, readRecorded } from './table.ts';

const stage = new Stage();
try {
  const version = await realVersion(stage);
  const verdicts = await notifyAll(stage, alertmanagerTrials);
  const text = JSON.stringify({ ...readRecorded(), [version]: verdicts }, undefined, 1);
  // Each server gets one line.
  writeFileSync(RECORDED_FILE, `${text.replace(/\n {3}|\n {2}(?=\})/g, ' ')}\n`);
  console.log(`Recorded the verdicts of Alertmanager ${version} for ${Object.keys(verdicts).length} servers`);
} finally {
  await stage.end();
}
