import { runReplayJob, type ReplayJob } from '@tocsin/alertmanager';
import { answerJob, nodeClock, nodeTimers, readYaml } from '@tocsin/runtime';

await answerJob((job: ReplayJob) =>
  runReplayJob(job, { clock: nodeClock(), timers: nodeTimers(), readDocument: readYaml }),
);
