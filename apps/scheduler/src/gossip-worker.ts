import { workerData } from 'node:worker_threads';
import { runGossipThread, type GossipThreadData } from '@tocsin/cluster-adapters';
import { killStalledProcess, nodeTimers, systemRandom } from '@tocsin/runtime';

await runGossipThread(workerData as GossipThreadData, {
  timers: nodeTimers(),
  random: systemRandom(),
  onMainDead: killStalledProcess,
});
