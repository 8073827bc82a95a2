/** A change through Grafana's provisioning API rewrites the whole configuration, which must keep its meaning. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadConfiguration, muteTimingsIn, policyTreeIn, withMuteTiming } from '@tocsin/alertmanager-config';
import { AppError } from '@tocsin/kernel';
import { readYaml } from '@tocsin/runtime';
import { documentOf, formatDocument, type DocNode } from '@tocsin/settings';
import { expect, it } from 'vitest';
import { conformanceDir } from './sets.ts';

const read = (text: string): DocNode => readYaml(text, { areMergesInOrder: true });

function meaningOf(document: DocNode): unknown {
  const { receivers, rendered } = loadConfiguration(document, '', { mode: 'fallback' });
  const settings = receivers.map(({ integrations }) => integrations.map((each) => each.settings));
  return { rendered, settings, policy: policyTreeIn(document) };
}

it('keeps the meaning of every valid configuration when its mute timings are read and saved again', () => {
  const folder = join(conformanceDir, 'alertmanager/configs');
  let compared = 0;
  for (const name of readdirSync(folder).filter((each) => each.endsWith('.yml'))) {
    let document: DocNode;
    try {
      document = read(readFileSync(join(folder, name), 'utf8'));
      loadConfiguration(document, '', { mode: 'fallback' });
    } catch (error) {
      if (error instanceof AppError) continue;
      throw error;
    }
    const saved = muteTimingsIn(document).reduce(
      (edited, timing) => withMuteTiming(edited, timing.name, documentOf(timing)),
      document,
    );
    expect(meaningOf(read(formatDocument(saved))), name).toEqual(meaningOf(document));
    compared++;
  }
  expect(compared).toBeGreaterThan(40);
});
