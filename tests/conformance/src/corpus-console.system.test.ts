/** Judges the console on incidents that are made from other people's configurations and rules. */
import { existsSync } from 'node:fs';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { corpusMaterial } from '../../../tools/judge/corpus-material.ts';
import { incidents, played } from '../../../tools/judge/incidents.ts';
import { falseStatements } from '../../../tools/judge/judge.ts';
import { corpusDir } from './corpus.ts';

it.skipIf(!existsSync(corpusDir))('the console says only what is true with each configuration', async () => {
  const material = corpusMaterial(corpusDir);
  for (const [index, configuration] of Object.keys(material.configurations).entries()) {
    const property = fc.asyncProperty(incidents(material), async (incident) => {
      const world = await played({ ...incident, configuration }, material);
      expect(await falseStatements(world), configuration).toEqual([]);
    });
    const seed = (fc.readConfigureGlobal().seed ?? Date.now()) + index;
    await fc.assert(property, { numRuns: 1, seed, endOnFailure: true });
  }
});
