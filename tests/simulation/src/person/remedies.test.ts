import { seededRandom } from '@tocsin/kernel';
import { expect, it } from 'vitest';
import { withRemedies } from '../scenarios/person.ts';
import { withoutRealWorld } from '../world/real-world.ts';
import { play } from './play.ts';
import { compareWithoutRemedies } from './remedies.ts';

it(
  'names every alert and delays no critical one with both remedies',
  () =>
    withoutRealWorld(async () => {
      const script = withRemedies(seededRandom('remedies 12'));
      const played = await play(script, 12);
      expect((await compareWithoutRemedies(script, 12, played)).violations).toEqual([]);

      // The comparison notices pages that are a second late.
      const messages = played.messages.map((each) => ({ ...each, at: each.at + 1_000 }));
      const { violations } = await compareWithoutRemedies(script, 12, { ...played, messages });
      expect(violations.map(({ what }) => what).join()).toMatch(/pager has got Storm\d+\/host-0/);
    }),
  120_000,
);
