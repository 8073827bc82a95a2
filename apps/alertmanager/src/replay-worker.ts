import { runReplayJob, type ReplayJob, replayedAlertmanager } from '@tocsin/alertmanager-features';
import { answerJob, nodeClock, nodeTimers, readYaml } from '@tocsin/runtime';

await answerJob((job: ReplayJob) =>
  runReplayJob(job, {
    alertmanager: replayedAlertmanager,
    clock: nodeClock(),
    timers: nodeTimers(),
    readDocument: readYaml,
  }),
);
