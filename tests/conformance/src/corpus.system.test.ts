/**
 * Compares our verdicts on other people's files with those of the real programs. Their rule tests take minutes, so only
 * `npm run conformance -- corpus` runs those.
 */
import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import { corpusDir } from './corpus.ts';
import { set as alertmanager } from './sets/corpus-alertmanager.ts';
import { set as rules } from './sets/corpus-rules.ts';
import { set as templates } from './sets/corpus-templates.ts';

it.skipIf(!existsSync(corpusDir)).each([alertmanager, rules, templates])(
  'corpus/$name agrees with the real programs',
  async (set) => {
    const { passed, failed } = await set.run(corpusDir);
    expect(failed).toEqual([]);
    expect(passed).toBeGreaterThan(0);
  },
);
