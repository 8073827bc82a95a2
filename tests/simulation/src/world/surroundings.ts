import type { VirtualWorld } from '@tocsin/cluster-core/testing';
import type { Trace } from './trace.ts';

/** The parts of the universe that everything in it needs. */
export interface Surroundings {
  readonly world: VirtualWorld;
  readonly trace: Trace;
}
