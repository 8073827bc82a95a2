/**
 * Plants a marker in each secret of a configuration that the API owns. An editor then finds no marker on any route,
 * and loses none by sending back what was read. The configurations are other people's files, and one with every
 * secret setting of every integration.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { loadConfiguration } from '@tocsin/alertmanager-config';
import { callersOf, SECOND, TestAlertmanager } from '@tocsin/alertmanager-features/testing';
import { AppError, orAppError, Router, RuleTable, type Route } from '@tocsin/kernel';
import { annWith, grantOf } from '@tocsin/kernel/testing';
import { readYaml, secretBox } from '@tocsin/runtime';
import { formatDocument, jsonOf, type DocNode } from '@tocsin/settings';
import { describe, expect, it, vi } from 'vitest';
import { plantedSecrets } from './testing/planted-secrets.ts';

const MIMIR = '/mimir/api/v1/alerts';
const MARKER = /hidden\d{4}x/g;
const editor = annWith(grantOf('editor'));
const admin = annWith(grantOf('admin'));

const markersIn = (text: string): readonly string[] => [...new Set(text.match(MARKER))];
const load = (text: string) =>
  orAppError(() => loadConfiguration(readYaml(text), '', { mode: 'fallback', environment: () => 'a' }));

/** Marks every value whose name sounds like that of a secret. */
function withMarkers(document: DocNode): string {
  let count = 0;
  const marked = (node: DocNode, name: string): DocNode => {
    if (node.kind === 'list') return { ...node, items: node.items.map((each) => marked(each, name)) };
    if (node.kind === 'map')
      return {
        ...node,
        entries: node.entries.map((each) => ({ ...each, value: marked(each.value, each.key) })),
      };
    if (node.text === '' || !/(url|password|secrets?|token|key|credentials|token_id)$/.test(name))
      return node;
    // Beside a token, Slack's URL must be exactly this one.
    if (node.text.endsWith('/chat.postMessage')) return node;
    const marker = `hidden${String(count++).padStart(4, '0')}x`;
    return { ...node, text: `${node.text}${name.endsWith('url') ? '/' : ''}${marker}` };
  };
  return formatDocument(marked(document, ''));
}

async function check(configuration: string, secrets: readonly string[]): Promise<void> {
  const storage = { store: new RuleTable(), box: secretBox('phrase') };
  const alertmanager = new TestAlertmanager({
    turn: () => setImmediate(),
    configuration,
    readDocument: readYaml,
    environment: () => 'a',
    routing: { ...storage, isApiOwned: () => true },
  });
  await alertmanager.start();
  await alertmanager.run(SECOND);
  const ask = callersOf(alertmanager);
  const running = (): string =>
    JSON.stringify(
      alertmanager.service.tenantOf('').configuration.receivers.map((each) => each.integrations),
    );
  const before = running();

  const read = jsonOf(readYaml((await ask(editor, `GET ${MIMIR}`)).text)) as Record<string, string>;
  const masked = read['alertmanager_config'] ?? '';
  const answers = [];
  // A stored text that has not changed is kept as it is, so the second upload changes something.
  for (const config of [masked, masked.replace(/^receivers:\n/m, '$&- name: added\n')]) {
    const { status, text } = await ask(editor, `POST ${MIMIR}`, { ...read, alertmanager_config: config });
    expect(status, text).toBe(201);
    answers.push(text);
  }
  expect(running()).toBe(before.replace('[', '[[],'));
  expect(markersIn((await ask(admin, `GET ${MIMIR}`)).text)).toEqual(markersIn(configuration));

  const find = vi.spyOn(Router.prototype, 'find');
  for (const path of ['/api/v2/unknown', '/unknown']) await ask(admin, `GET ${path}`);
  const routes = (find.mock.contexts as Router<Route>[]).flatMap((router) => router.routes);
  find.mockRestore();
  const paths = routes
    .filter(({ method }) => [method].flat().includes('GET'))
    .flatMap(({ path }) => {
      const [parameter = '', choices = 'a'] = /\{\w+(?::([\w|-]+)|:.+)?\}/.exec(path) ?? [];
      return parameter === '' ? [path] : choices.split('|').map((each) => path.replace(parameter, each));
    })
    .filter((path) => !/watch|openapi|integrations/.test(path));
  for (const path of new Set(paths)) answers.push((await ask(editor, `GET ${path}?decrypt=true`)).text);
  answers.push((await ask(admin, 'GET /api/v2/tocsin/audit')).text);
  expect(markersIn(answers.join()).filter((marker) => secrets.includes(marker))).toEqual([]);
  await alertmanager.settled(alertmanager.service.stop());
}

it('hides and keeps every secret setting of every integration', async () => {
  const planted = plantedSecrets({ fileOf: () => '/secret', isUsable: () => true }).filter(
    ({ where }) => !where.includes('template that fails'),
  );
  const receivers = planted.flatMap(({ receiver }, index) => {
    const text = JSON.stringify(receiver ?? []).replace('{"type"', `{"uid":"u${index}","type"`);
    return JSON.parse(text) as { name: string };
  });
  const configuration = JSON.stringify({ route: { receiver: receivers[0]?.name }, receivers });
  expect(markersIn(configuration).length).toBeGreaterThan(70);
  await check(configuration, markersIn(configuration));
});

const corpus = process.env['CORPUS_DIR'] ?? join(import.meta.dirname, '../../../../shared/corpus');
const index = join(corpus, 'alertmanager.json');
const verdicts = existsSync(index)
  ? (JSON.parse(readFileSync(index, 'utf8')) as Record<string, { readonly amtool: boolean }>)
  : {};

describe.skipIf(!existsSync(index))("other people's configurations", () => {
  it.each(Object.keys(verdicts).filter((file) => verdicts[file]?.amtool))('%s', async (file) => {
    const text = readFileSync(join(corpus, 'alertmanager', file), 'utf8');
    const configuration = withMarkers(readYaml(text, { areMergesInOrder: true }));
    const loaded = load(configuration);
    if (loaded instanceof AppError) throw loaded;
    // The status page of Alertmanager decides what is a secret.
    const secrets = markersIn(configuration).filter((marker) => !loaded.rendered.includes(marker));
    if (secrets.length > 0) await check(configuration, secrets);
  });
});
