import type { VirtualThread } from '@tocsin/cluster-core/testing';
import { delay, noMeter, noTracer, type HostPort } from '@tocsin/kernel';
import { contentHash, startReceivers, type Receivers, type ReceiversParts } from '@tocsin/receivers';
import { readYaml } from '@tocsin/runtime';
import { Process } from './process.ts';
import type { Universe } from './universe.ts';

/** A gRPC server that stops sends its last messages before it closes the connections. */
const LAST_MESSAGES_MS = 50;

/** The ports of a receivers service that runs in `thread`. */
export const receiversParts = (
  universe: Universe,
  thread: VirtualThread,
  { name, address }: { readonly name: string; readonly address: HostPort },
): ReceiversParts => ({
  clock: thread.clock,
  timers: thread.timers,
  http: universe.web.client(thread, address),
  mail: { send: (mail) => Promise.resolve(universe.mail(mail)) },
  sha256Hex: contentHash,
  readSecret: () => Promise.reject(new Error('there are no files here')),
  readDocument: readYaml,
  logger: universe.trace.logger(name),
  meter: noMeter,
  tracer: noTracer,
  version: '0',
});

export class ReceiversProcess extends Process<Universe> {
  #running: Receivers | undefined;

  protected override run(): Promise<void> {
    const { universe } = this;
    const running = startReceivers(receiversParts(universe, this.main, this));
    this.#running = running;
    universe.rpc.serve(this.address, this.main, running.handlers);
    return Promise.resolve();
  }

  protected override async finish(): Promise<void> {
    await this.#running?.stop();
    await delay(this.timers, LAST_MESSAGES_MS);
  }

  protected override release(): void {
    this.universe.rpc.drop(this.address);
  }
}
