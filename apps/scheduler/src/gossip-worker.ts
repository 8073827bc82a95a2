import { workerData } from 'node:worker_threads';
import { killStalledProcess, nodeTimers, systemRandom } from '@tocsin/runtime';
import { runGossipThread, type GossipThreadData } from '@tocsin/transport';

await runGossipThread(workerData as GossipThreadData, {
  timers: nodeTimers(),
  random: systemRandom(),
  onMainDead: killStalledProcess,
});
