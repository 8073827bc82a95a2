/** Internals of the protocol that tests, tools and the simulator need. */
export { VirtualBus } from './virtual-bus.ts';
export { VirtualNetwork } from './virtual-network.ts';
export { VirtualThread, VirtualWorld } from './virtual-world.ts';
export { startForeignMember } from './foreign-member.ts';
export type { ForeignMemberOptions } from './foreign-member.ts';
