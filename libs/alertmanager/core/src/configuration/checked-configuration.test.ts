import { describe, expect, it } from 'vitest';
import { composeConfiguration } from '@tocsin/alertmanager-config';
import { AppError } from '@tocsin/kernel';
import { readYaml } from '@tocsin/runtime';
import type { DocumentError } from '@tocsin/settings';
import { checkedConfiguration, withRunning } from './checked-configuration.ts';
import type { TemplateFile, WrittenConfiguration } from './written-configuration.ts';

interface Given {
  readonly files?: readonly TemplateFile[];
  readonly error?: string;
  readonly warnings?: readonly string[];
}

const check = (
  text: WrittenConfiguration,
  { files = [], error, warnings = [] }: Given = {},
): ReturnType<typeof checkedConfiguration> =>
  checkedConfiguration(
    text,
    { mode: 'fallback' },
    {
      readDocument: readYaml,
      readTemplates: () => Promise.resolve(files),
      settingsError: () => error,
      settingsWarnings: () => Promise.resolve(warnings),
    },
  );

async function errorsOf(text: string, given: Given = {}): Promise<readonly string[]> {
  const thrown = await check(text, given).catch((error: unknown) => error);
  if (!(thrown instanceof AppError)) throw new Error('nothing was refused');
  return (thrown.facts['errors'] as readonly DocumentError[]).map(
    ({ file, line, column, message }) => `${file ?? ''}:${line}:${column}: ${message}`,
  );
}

const GOOD = `route: {receiver: team}
templates: ['*.tmpl']
receivers:
- name: team
  webhook_configs:
  - url: 'http://h/{{ template "where" }}'
`;
const where: TemplateFile = { name: 'where.tmpl', text: '{{ define "where" }}x{{ end }}' };

describe('checking a configuration', () => {
  it('adds templates to the integrations that use them', async () => {
    const { receivers, warnings } = await check(GOOD, { files: [where] });
    expect(receivers[0]?.integrations[0]?.settings).toMatchObject({ templates: [where] });
    expect(warnings).toEqual([]);
  });

  it('refuses an invalid template with its file and line, even if nothing uses it', async () => {
    const files = [where, { name: 'dir/bad.tmpl', text: 'a\n{{ define "b" }{{ end }}' }];
    for (const text of [GOOD, GOOD.replace(/\{\{.*\}\}/, '')]) {
      expect(await errorsOf(text, { files })).toEqual([
        expect.stringMatching(/^dir\/bad\.tmpl:2:\d+: template: dir\/bad\.tmpl:2: unexpected "}"/),
      ]);
    }
  });

  it('accepts contact points of Grafana whose templates call functions of Grafana', async () => {
    const files = [{ name: 'g.tmpl', text: '{{ define "g" }}{{ coll.Dict "a" 1 | data.ToJSON }}{{ end }}' }];
    const contactPoint = `route: {receiver: team}
receivers:
- name: team
  grafana_managed_receiver_configs:
  - {type: webhook, settings: {url: 'http://h'}}
  - {type: oncall, settings: {url: 'http://h', message: '{{ template "g" }}'}}
`;
    expect((await check(contactPoint, { files })).receivers[0]?.integrations).toHaveLength(2);
    expect((await check(contactPoint, { files, error: 'wrong' })).warnings).toEqual([
      expect.stringMatching(/^line 5, column 5: .*grafana_managed_receiver_configs\[0\]: wrong/),
      expect.stringMatching(/^line 6, column 5: .*grafana_managed_receiver_configs\[1\]: wrong/),
    ]);
  });

  it('leaves out broken templates and contact points of provisioning files, and uses the rest', async () => {
    const text = JSON.stringify({
      contactPoints: [
        { name: 'a', receivers: [{ uid: 'a', type: 'webhook', settings: { url: 'http://a' } }] },
        { name: 'b', receivers: [{ uid: 'b', type: 'fax', settings: { url: 'http://b' } }] },
      ],
      policies: [{ receiver: 'a', routes: [{ receiver: 'b' }] }],
      templates: [
        { name: 'good', template: 'x' },
        { name: 'bad', template: '{{ nope' },
      ],
    });
    const files = [{ file: 'all.json', text, document: readYaml(text) }];
    const variables = { env: () => undefined, file: () => '' };
    const composed = composeConfiguration(files, { orgId: 1, base: undefined, variables });
    const { brokenParts, route, templateSet } = await check(composed);
    expect([route.receiver, route.routes[0]?.receiver, templateSet.has('good')]).toEqual(['a', 'a', true]);
    expect(brokenParts).toEqual([
      expect.stringContaining('contact point "b": type "fax" is not supported'),
      expect.stringContaining('contact point "b" does not exist or cannot be used'),
      expect.stringMatching(/template bad:1: ignoring this template: .*bad character/),
    ]);
  });

  it('keeps the last valid version of a contact point that is broken after a reload', async () => {
    const composed = (url: string, maxAlerts: string): WrittenConfiguration => {
      const receivers = [{ uid: 'a', type: 'webhook', settings: { url, maxAlerts } }];
      const text = JSON.stringify({
        contactPoints: [{ name: 'a', receivers }],
        policies: [{ receiver: 'a' }],
      });
      const files = [{ file: 'all.json', text, document: readYaml(text) }];
      const variables = { env: () => undefined, file: () => '' };
      return composeConfiguration(files, { orgId: 1, base: undefined, variables });
    };
    const refused = await check(composed('http://old', '5'), { error: 'message: unclosed action' });
    expect(refused.receivers.map(({ name }) => name)).toEqual(['grafana-default-email']);
    expect(refused.brokenParts[0]).toMatch(
      /^all.json:1: contact point "a": message: unclosed action; ignoring/,
    );
    const running = await check(composed('http://old', '5'));
    const { brokenParts, receivers } = await check(withRunning(composed('http://new', 'many'), running));
    expect(receivers[0]?.integrations[0]?.settings).toMatchObject({ url: 'http://old', maxAlerts: 5 });
    expect(brokenParts).toEqual([
      expect.stringMatching(/"a": settings.maxAlerts: .*its last valid version stays in use/),
    ]);
  });

  it('keeps the last valid version of a contact point whose secret cannot be read after a reload', async () => {
    const composed = (file: () => string): WrittenConfiguration => {
      const receivers = [{ uid: 'a', type: 'webhook', settings: { url: '$__file{/url}' } }];
      const text = JSON.stringify({
        contactPoints: [{ name: 'a', receivers }],
        policies: [{ receiver: 'a' }],
      });
      const files = [{ file: 'all.json', text, document: readYaml(text) }];
      return composeConfiguration(files, {
        orgId: 1,
        base: undefined,
        variables: { env: () => undefined, file },
      });
    };
    const running = await check(composed(() => 'http://a'));
    const unreadable = composed(() => {
      throw new AppError('permission', '/url: this process may not read it');
    });
    const { brokenParts, receivers, route } = await check(withRunning(unreadable, running));
    expect(route.receiver).toBe('a');
    expect(receivers[0]?.integrations[0]?.settings).toMatchObject({ url: 'http://a' });
    expect(brokenParts).toEqual([
      expect.stringContaining('/url: this process may not read it'),
      'contact point "a": its last valid version stays in use',
    ]);
  });

  it('reports errors of the configuration and its templates together', async () => {
    const files = [{ name: 'bad.tmpl', text: '{{ nope }}' }];
    expect(await errorsOf(GOOD.replace('receiver: team', 'receiver: other'), { files })).toEqual([
      ':1:8: undefined receiver "other" used in route',
      expect.stringContaining('bad.tmpl:1:'),
    ]);
  });

  it('loads settings that a receivers replica would refuse, as Alertmanager does, with a warning', async () => {
    const { warnings } = await check(GOOD, { files: [where], error: 'url: not good' });
    expect(warnings).toEqual([
      'line 6, column 5: receiver "team": webhook_configs[0]: url: not good; its notifications fail until this is corrected',
    ]);
  });

  it('warns about settings with which notifications would go wrong, once for all integrations', async () => {
    const warning = 'failed to template title: template "nope" not defined';
    const more = `${GOOD}  - url: 'http://h/'\n  - url_file: /url\n`;
    expect((await check(more, { files: [where], warnings: [warning] })).warnings).toEqual([
      `line 6, column 5: receiver "team": webhook_configs[0]: ${warning} (and 2 more)`,
    ]);
  });

  it('accepts an invalid template in a route label, as Alertmanager does, with a warning', async () => {
    const { warnings } = await check(`route:
  receiver: team
  labels: {a: '{{ .Broken', b: '{{ routeLabels "c" }}', c: fine}
  routes: [{receiver: team}]
receivers: [{name: team}]
`);
    expect(warnings).toEqual([
      expect.stringMatching(/^route \{\}: label "a" cannot be rendered .*unclosed action/),
    ]);
  });
});
