/**
 * Loads real provisioning folders that Grafana accepts, with the code that the alertmanager and the scheduler use at
 * their start, and compares the result with that of `tocsin migrate check`. The folders are not part of the repository: `CORPUS_DIR` names the folder that contains `grafana/`.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkedConfiguration } from '@tocsin/alertmanager-core';
import { settingsError } from '@tocsin/receivers';
import { nodeClock, nodeTimers, provisioningFilesIn, readYaml, WatchedFiles } from '@tocsin/runtime';
import { loadRuleSet, RuleBook, schedulerDefaults } from '@tocsin/scheduler-service';
import { jsonOf } from '@tocsin/settings';
import { outboundHttp } from '@tocsin/transport';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { configurationFiles as alertmanagerFiles } from '../../../apps/alertmanager/src/configuration-files.ts';
import { checkProvisioning } from '../../../apps/cli/src/migrate/check-provisioning.ts';
import {
  requireReadingFlux,
  requireReadingInfluxQl,
} from '../../../libs/scheduler/service/src/sources/influxdb/reading-queries.ts';
import { requireReadingSql } from '../../../libs/scheduler/service/src/sources/reading-sql.ts';

const corpus = join(
  process.env['CORPUS_DIR'] ?? join(import.meta.dirname, '../../../../shared/corpus'),
  'grafana',
);
const folders = existsSync(corpus) ? readdirSync(corpus).sort() : [];

/** Variables are written in capitals; other names with a `$` belong to templates and queries. */
const VARIABLE = /\$(?:__env)?\{?([A-Z][A-Z0-9_]+)\b/g;
/**
 * Grafana refuses these parts, too, or they are placeholders that cannot work anywhere. Exports refer to contact points
 * and mute timings that are not in the folder.
 */
const EXPECTED_ERROR = new RegExp(
  [
    'expected a datasourceUid|expected a relativeTimeRange|uid: expected|uid "" is repeated',
    'one of .* must be configured|"secure_settings" is ignored|unsupported scheme "" for URL',
    '(contact point|mute timing) ".*" does not exist',
  ].join('|'),
);
const unexpected = (errors: readonly string[]): readonly string[] =>
  errors.filter((line) => !EXPECTED_ERROR.test(line));
const valueOf = (name: string): string =>
  /URL|HOOK/.test(name) ? `http://${name.toLowerCase().replaceAll('_', '-')}.test/` : '12345';

async function textsIn(folder: string): Promise<readonly { readonly file: string; readonly text: string }[]> {
  const files = await provisioningFilesIn(folder);
  return files.map((file) => ({ file, text: readFileSync(file, 'utf8') }));
}

async function alertmanagerErrors(folder: string): Promise<readonly string[]> {
  const flags = { configFile: '', provisioningPath: folder, tenantsPath: '', tenantsLimitsFile: '' };
  const written = await alertmanagerFiles(flags, new WatchedFiles()).readConfiguration();
  const { brokenParts: errors } = await checkedConfiguration(
    written,
    { mode: 'fallback' },
    {
      readDocument: readYaml,
      readTemplates: () => Promise.resolve([]),
      settingsError: (type, json) => settingsError(type, json, { readDocument: readYaml }),
    },
  );
  return errors;
}

const http = outboundHttp();
afterAll(() => http.close());
const sources = {
  http,
  sql: { read: () => Promise.reject(new Error('nothing is queried')) },
  clock: nodeClock(),
  timers: nodeTimers(),
  variables: { env: (name: string) => process.env[name], file: () => '' },
};
afterEach(() => void vi.unstubAllEnvs());

/** A file with every data source that a rule names. */
function dataSourcesOf(provisioning: Awaited<ReturnType<typeof textsIn>>): {
  readonly file: string;
  readonly text: string;
} {
  const uids = new Set(
    provisioning.flatMap(({ text }) =>
      [...text.matchAll(/"?datasourceUid"?: *["']?([^"',}\s]+)/g)].map(([, uid = '']) => uid),
    ),
  );
  const datasources = [...uids].map((name) => ({
    name,
    uid: name,
    type: 'prometheus',
    url: 'http://prometheus.test',
  }));
  return { file: 'sources.yml', text: JSON.stringify({ datasources }) };
}

async function schedulerErrors(folder: string): Promise<readonly string[]> {
  const provisioning = await textsIn(folder);
  const { errors } = loadRuleSet(
    { dataSources: dataSourcesOf(provisioning), rules: [], provisioning },
    new RuleBook(),
    { ...sources, readDocument: readYaml, settings: schedulerDefaults },
  );
  return errors;
}

/** Returns all objects in a value that describe a query. */
const modelsIn = (value: unknown): readonly Readonly<Record<string, unknown>>[] =>
  typeof value !== 'object' || value === null
    ? []
    : 'model' in value
      ? [value.model as Record<string, unknown>]
      : Object.values(value).flatMap(modelsIn);

it.skipIf(folders.length === 0)(
  'takes the SQL, InfluxQL and Flux of real rules for queries that only read',
  async () => {
    const texts = (await Promise.all(folders.map((folder) => textsIn(join(corpus, folder))))).flat();
    const models = texts
      .filter(({ text }) => /rawSql|rawQuery|from\(bucket/.test(text))
      .flatMap(({ text }) => modelsIn(jsonOf(readYaml(text))));
    expect(models.length).toBeGreaterThan(0);
    for (const { query, rawQuery, rawSql } of models) {
      if (typeof rawSql === 'string')
        for (const product of ['MySQL', 'PostgreSQL'] as const) requireReadingSql(rawSql, product);
      else if (typeof query === 'string' && query.includes('|>')) requireReadingFlux(query);
      else if (typeof query === 'string' && rawQuery === true) requireReadingInfluxQl(query);
    }
  },
);

describe.skipIf(folders.length === 0)('a provisioning folder that Grafana accepts', () => {
  it.each(folders)('%s starts both services', async (name) => {
    const folder = join(corpus, name);
    for (const { text } of await textsIn(folder))
      for (const [, variable = ''] of text.matchAll(VARIABLE)) vi.stubEnv(variable, valueOf(variable));
    const errors = [...(await alertmanagerErrors(folder)), ...(await schedulerErrors(folder))];
    expect(unexpected(errors)).toEqual([]);
    const texts = await textsIn(folder);
    const files = [...texts, dataSourcesOf(texts)].map((each) => ({
      ...each,
      document: readYaml(each.text),
    }));
    const findings = await checkProvisioning(
      files,
      { mode: 'fallback', isRecording: false },
      { sources, hasMailServer: true },
    );
    const reported = findings.filter(({ kind }) => kind === 'broken' || kind === 'error');
    expect(reported.map(({ message }) => errors.some((error) => error.endsWith(message)))).toEqual(
      errors.map(() => true),
    );
  });
});
