/** A member restarts with the same name but another address, like a pod with a new IP address. */
import type { HostPort } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import { VirtualNetwork } from '../testing/virtual-network.ts';
import { startVirtualReplica } from '../testing/virtual-replica.ts';
import type { VirtualReplica } from '../testing/virtual-replica.ts';
import { VirtualWorld } from '../testing/virtual-world.ts';

const turn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));
const addressOf = (index: number): HostPort => `10.0.0.${index}:9094`;

const where = ({ cluster }: VirtualReplica, name: string): HostPort | undefined =>
  cluster.view().members.find((member) => member.name === name)?.address;

async function threeMembers(seed: number): Promise<{
  world: VirtualWorld;
  network: VirtualNetwork;
  others: readonly VirtualReplica[];
  moving: VirtualReplica;
  start(name: string, index: number): VirtualReplica;
}> {
  const world = new VirtualWorld({ seed, turn });
  const network = new VirtualNetwork(world);
  const peers = [1, 2, 3].map(addressOf);
  const start = (name: string, index: number): VirtualReplica =>
    startVirtualReplica(world, network, { name, address: addressOf(index), peers });
  const [moving, ...others] = [start('moving', 1), start('b', 2), start('c', 3)];
  await world.run(10_000);
  for (const other of others) expect(where(other, 'moving')).toBe(addressOf(1));
  return { world, network, others, moving, start };
}

describe('a member with a known name and a new address', () => {
  it.each([0, 2_000, 8_000, 20_000])('is accepted immediately, %i ms after it was killed', async (awayMs) => {
    for (let seed = 1; seed <= 2; seed++) {
      const { world, others, moving, start } = await threeMembers(seed);
      moving.kill();
      await world.run(awayMs);
      const again = start('moving', 9);
      const isKnown = (): boolean => others.every((other) => where(other, 'moving') === addressOf(9));
      expect(await world.runUntil(isKnown, 4_000)).toBe(true);
      // Old gossip about the previous address has no effect.
      await world.run(90_000);
      expect(isKnown()).toBe(true);
      expect(again.cluster.view().members).toHaveLength(3);
    }
  });

  it('tries again if the announcement of the new address is lost', async () => {
    const { world, network, others, moving, start } = await threeMembers(3);
    moving.kill();
    for (const index of [2, 3]) network.dropPackets(addressOf(9), addressOf(index));
    start('moving', 9);
    await world.run(3_000);
    network.heal();
    const isKnown = (): boolean => others.every((other) => where(other, 'moving') === addressOf(9));
    expect(await world.runUntil(isKnown, 6_000)).toBe(true);
  });

  it('does not replace the other one while that is alive', async () => {
    const { world, others, moving, start } = await threeMembers(7);
    start('moving', 9);
    for (let second = 0; second < 90; second++) {
      await world.run(1_000);
      for (const each of [moving, ...others]) expect(where(each, 'moving')).toBe(addressOf(1));
    }
  });
});
