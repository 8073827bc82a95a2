/** A database or folder of a build before the first release ends the start with an error, and stays as it is. */
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { sql } from '@tocsin/storage/testing';
import { webhookConfig } from '../support/cluster.ts';
import { hasPostgres, startDatabase } from '../support/database.ts';
import { HOST, stageOfTest, type Stage } from '../support/processes.ts';

describe.each(['alertmanager', 'scheduler'] as const)('the %s', (app) => {
  const start = (stage: Stage, ...flags: readonly string[]): ReturnType<Stage['start']> =>
    stage.start(app, [
      `--storage.path=${join(stage.dir, 'data')}`,
      `--web.listen-address=${HOST}:0`,
      ...(app === 'alertmanager'
        ? [
            `--config.file=${stage.file('alertmanager.yml', webhookConfig(`http://${HOST}:1`))}`,
            '--cluster.listen-address=',
            '--grpc.listen-address=',
          ]
        : [`--datasource.file=${stage.file('datasources.yml', 'datasources: []')}`]),
      ...flags,
    ]);

  it.skipIf(!hasPostgres())(
    'refuses a database of an earlier build, and changes nothing',
    async (context) => {
      const stage = stageOfTest(context);
      const { url } = await startDatabase(stage);
      await sql(
        url,
        `CREATE TABLE tocsin_migrations (version int4 PRIMARY KEY, name text NOT NULL);
       INSERT INTO tocsin_migrations VALUES (1, 'state rows');
       CREATE TABLE tocsin_state (kind text, expires_at_ms int8);
       INSERT INTO tocsin_state VALUES ('silence', 1)`,
      );
      const content = (): Promise<unknown> =>
        sql(url, `SELECT schema_to_xml('public', true, false, '')::text`);
      const before = await content();

      const { code, output } = await start(stage, `--database.url=${url}`);
      expect(output).toMatch(/error: the database was created by an earlier build.*an empty database\n$/);
      expect(output).not.toContain('unreachable');
      expect(code).toBe(1);
      expect(await content()).toEqual(before);
    },
  );

  it.for(['tocsin.state', 'tocsin.journal', 'rules.jsonl'])(
    'refuses a folder with the %s of an earlier build, and changes nothing',
    async (name, context) => {
      const stage = stageOfTest(context);
      const folder = join(stage.dir, 'data');
      mkdirSync(folder);
      stage.file(`data/${name}`, name === 'rules.jsonl' ? '{}\n' : 'tocsin\0\u0001rows');
      stage.file('data/silences', 'entries');
      const content = (): unknown =>
        readdirSync(folder).map((each) => [each, readFileSync(join(folder, each))]);
      const before = content();

      const { code, output } = await start(stage);
      expect(output).toContain(`error: the folder ${folder} was written by an earlier build`);
      expect(code).toBe(1);
      expect(content()).toEqual(before);
    },
  );
});
