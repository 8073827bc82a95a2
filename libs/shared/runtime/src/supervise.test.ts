import { EventEmitter } from 'node:events';
import { InvariantError, Lifecycle } from '@tocsin/kernel';
import { captureLogger } from '@tocsin/kernel/testing';
import { describe, expect, it } from 'vitest';
import { postponeReloads, superviseProcess } from './supervise.ts';
import type { ProcessLike } from './supervise.ts';
import { nodeClock, nodeTimers } from './time.ts';

function setUp(onReload?: () => void, signalAtStart?: string) {
  const emitter = new EventEmitter();
  const exits: number[] = [];
  const host: ProcessLike = {
    on: (event, listener) => emitter.on(event, listener),
    exit: (code) => exits.push(code),
  };
  if (signalAtStart !== undefined) {
    postponeReloads(host);
    emitter.emit(signalAtStart);
  }
  const log = captureLogger();
  const lifecycle = new Lifecycle({ clock: nodeClock(), timers: nodeTimers(), logger: log });
  const stops: string[] = [];
  lifecycle.onStop('store', 1_000, async () => void stops.push('store'));
  lifecycle.onStop('server', 1_000, async () => void stops.push('server'));
  superviseProcess({
    lifecycle,
    logger: log,
    process: host,
    ...(onReload === undefined ? {} : { onReload }),
  });
  return { emitter, exits, log, stops };
}
const settled = (): Promise<void> => new Promise((resolve) => setImmediate(() => setImmediate(resolve)));

describe('superviseProcess', () => {
  it('shuts down once and in order on SIGTERM, then exits with 0', async () => {
    const { emitter, exits, stops } = setUp();
    emitter.emit('SIGTERM');
    emitter.emit('SIGINT');
    emitter.emit('SIGTERM');
    await settled();
    expect(stops).toEqual(['server', 'store']);
    expect(exits).toEqual([0]);
  });

  it('reloads after the start if SIGHUP arrived during it', () => {
    let reloads = 0;
    setUp(() => void reloads++, 'SIGHUP');
    expect(reloads).toBe(1);
  });

  it('reloads on SIGHUP and survives a failed reload', async () => {
    let reloads = 0;
    const { emitter, exits, log } = setUp(() => {
      reloads += 1;
      throw new Error('line 3: unknown receiver');
    });
    emitter.emit('SIGHUP');
    await settled();
    expect([reloads, exits]).toEqual([1, []]);
    expect(log.lines.find(({ level }) => level === 'error')?.facts['err']).toEqual(
      new Error('line 3: unknown receiver'),
    );
  });

  it('exits with 1 after an uncaught error, without an orderly shutdown', async () => {
    for (const event of ['uncaughtException', 'unhandledRejection']) {
      const { emitter, exits, stops, log } = setUp();
      emitter.emit(event, new InvariantError('a row without a key'));
      await settled();
      expect([exits, stops]).toEqual([[1], []]);
      expect(log.lines.at(-1)).toMatchObject({ level: 'error', facts: { err: 'a row without a key' } });
    }
  });
});
