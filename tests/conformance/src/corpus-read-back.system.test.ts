/** Writes the parts of real provisioning folders through Grafana's APIs, and reads them back. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseMatchers } from '@tocsin/model';
import { provisioningFilesIn, readYaml } from '@tocsin/runtime';
import { jsonOf, parseDuration } from '@tocsin/settings';
import { describe, expect, it } from 'vitest';
import { SOURCE_URL, World } from '../../../libs/scheduler/service/src/testing/world.ts';
import { API, Client, forRuler, startRoutingApi, type Fields } from './read-back.ts';

const corpus = join(
  process.env['CORPUS_DIR'] ?? join(import.meta.dirname, '../../../../shared/corpus'),
  'grafana',
);
const folders = existsSync(corpus) ? readdirSync(corpus).sort() : [];

const listOf = (value: unknown): readonly Fields[] => (Array.isArray(value) ? (value as Fields[]) : []);

/** The API has other names than files for some fields, and takes the panel from the annotations. */
const forApi = ({
  dashboardUid: _a,
  dasboardUid: _b,
  panelId: _c,
  keepFiringFor,
  missing_series_evals_to_resolve,
  ...rule
}: Fields): Fields => ({
  ...rule,
  keep_firing_for: keepFiringFor,
  missingSeriesEvalsToResolve: missing_series_evals_to_resolve,
});

/** Variables are written in capitals. The APIs do not replace them. */
const withValues = (text: string): string =>
  text.replaceAll(/\$(?:__env)?(?:\{([A-Z][A-Z0-9_]+)[^}]*\}|([A-Z][A-Z0-9_]+)\b)/g, (all) =>
    /URL|HOOK/.test(all) ? 'http://hook.test/' : 'v12345',
  );

/** Grafana refuses these parts, too, or they name something that is not in their folder. */
const EXPECTED_REFUSAL =
  /: refused: .*(?:expected a datasourceUid|one of .* must be configured|unsupported scheme|undefined receiver)/;

/** The stored routing has one form of matchers. The API returns the one that Terraform and Grafana's pages use. */
const withObjectMatchers = ({ matchers, object_matchers, routes, ...policy }: Fields): Fields => ({
  ...policy,
  object_matchers: [
    ...((matchers ?? []) as string[]).flatMap((text) =>
      parseMatchers(text, 'fallback').matchers.map(({ name, type, value }) => [name, type, value]),
    ),
    ...listOf(object_matchers),
  ],
  routes: listOf(routes).map(withObjectMatchers),
});

async function readBack(folder: string): Promise<readonly (readonly string[])[]> {
  const files = (await provisioningFilesIn(folder)).map(
    (file) => jsonOf(readYaml(withValues(readFileSync(file, 'utf8')))) as Fields | null,
  );
  const all = (section: string): readonly Fields[] =>
    files.flatMap((file) => listOf(file?.[section])).map((part) => ({ ...part, orgId: undefined }));
  const routing = await startRoutingApi();
  // The APIs refuse rules whose data source does not exist.
  const queries = all('groups').flatMap(({ rules }) => listOf(rules).flatMap(({ data }) => listOf(data)));
  const sources = [...new Set(queries.map(({ datasourceUid }) => String(datasourceUid)))]
    .filter((uid) => !['', '__expr__', '-100'].includes(uid))
    .map((uid, index) => ({
      name: `source-${index}`,
      uid: uid.replaceAll('$', '$$$$'),
      type: 'prometheus',
      url: SOURCE_URL,
    }));
  const scheduler = new Client((await new World([], sources).start({}, { readDocument: readYaml })).http);
  const found: (readonly string[])[] = [];
  const inPath = (name: unknown): string => encodeURIComponent(name as string);
  for (const template of all('templates')) {
    const path = `${API}/templates/${inPath(template['name'])}`;
    found.push(await routing.readBack(`PUT ${path}`, template, path));
  }
  for (const timing of all('muteTimes'))
    found.push(
      await routing.readBack(
        `POST ${API}/mute-timings`,
        timing,
        `${API}/mute-timings/${inPath(timing['name'])}`,
      ),
    );
  for (const { name, receivers } of all('contactPoints'))
    for (const integration of listOf(receivers)) {
      const uid = `point-${found.length}`;
      found.push(
        await routing.readBack(
          `POST ${API}/contact-points`,
          { ...integration, name, uid },
          `${API}/contact-points/${uid}`,
        ),
      );
    }
  for (const policy of all('policies'))
    found.push(await routing.readBack(`PUT ${API}/policies`, withObjectMatchers(policy), `${API}/policies`));
  for (const { interval = '1m', name, rules: given } of all('groups')) {
    const rules = listOf(given).map(forApi);
    const path = `${API}/folder/f/rule-groups/${inPath(name)}`;
    found.push(
      await scheduler.readBack(
        `PUT ${path}`,
        { title: name, interval: parseDuration(interval as string) / 1000, rules },
        path,
      ),
    );
    await scheduler.ask(`DELETE ${path}`);
    const ruler = '/api/ruler/grafana/api/v1/rules/f';
    found.push(
      await scheduler.readBack(
        `POST ${ruler}`,
        { name, interval, rules: rules.map(forRuler) },
        `${ruler}/${inPath(name)}`,
      ),
    );
    await scheduler.ask(`DELETE ${ruler}`);
  }
  return found;
}

describe.skipIf(folders.length === 0)("Grafana's APIs", () => {
  it('return the parts of real provisioning folders as they were written', async () => {
    const lines: string[] = [];
    let count = 0;
    for (const name of folders) {
      const found = await readBack(join(corpus, name));
      count += found.length;
      lines.push(...found.flat().map((line) => `${name}: ${line}`));
    }
    expect(lines.filter((line) => !EXPECTED_REFUSAL.test(line))).toEqual([]);
    expect(lines.length).toBeLessThan(count / 5);
  });
});
