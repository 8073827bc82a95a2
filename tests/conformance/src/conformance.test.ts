/** Every set of the recorded data as one test. */
import { describe, expect, it } from 'vitest';
import { conformanceDir, loadSets } from './sets.ts';

const sets = (await loadSets()).filter(({ area }) => area !== 'corpus');

describe('conformance', () => {
  it('has sets of different names', () => {
    const names = sets.map(({ area, name }) => `${area}/${name}`);
    expect(names).toEqual([...new Set(names)]);
  });

  it.each(sets.map((set) => [`${set.area}/${set.name}`, set] as const))(
    '%s agrees with the real programs',
    async (_name, set) => {
      const { passed, failed, notCovered } = await set.run(set.folder ?? conformanceDir);
      expect(failed).toEqual([]);
      expect(passed + notCovered.length).toBeGreaterThan(0);
    },
  );
});
