import { AppError, noTracer, RuleTable } from '@tocsin/kernel';
import { readYaml } from '@tocsin/runtime';
import {
  fixedAlertmanagers,
  rowHistoryStore,
  schedulerDefaults,
  startScheduler,
  type Scheduler,
} from '@tocsin/scheduler-service';
import { timings } from '../timings.ts';
import { Process } from './process.ts';
import type { Universe } from './universe.ts';

export class SchedulerProcess extends Process<Universe> {
  #running: Scheduler | undefined;

  protected override async run(): Promise<void> {
    const { universe } = this;
    const links = universe.alertmanagers.map(({ address }) =>
      universe.rpc.link({ address: this.address, thread: this.main }, address),
    );
    const store = this.disk.mountedBy(this.main);
    const running = await startScheduler({
      settings: {
        ...schedulerDefaults,
        replica: this.name,
        externalUrl: `http://${this.name}`,
        evaluationIntervalMs: timings.evaluationMs,
        resendDelayMs: timings.resendMs,
        // The state history is not part of the simulation.
        historyRetentionMs: 0,
      },
      clock: this.clock,
      timers: this.timers,
      random: this.random,
      logger: this.logger,
      meter: this.meter,
      tracer: noTracer,
      events: this.sink(),
      http: universe.web.client(this.main, this.address),
      sql: { read: () => Promise.reject(new AppError('unavailable', 'there is no such database')) },
      variables: { env: () => undefined, file: () => '' },
      store,
      ruleStore: new RuleTable(),
      historyStore: rowHistoryStore(store),
      alertmanagers: fixedAlertmanagers(links),
      configuration: { load: () => Promise.resolve(universe.rules) },
      readDocument: readYaml,
    });
    this.#running = running;
    await running.ready;
  }

  protected override async finish(): Promise<void> {
    await this.#running?.stop();
  }

  protected override release(): void {
    this.#running = undefined;
  }
}
