import type { Configuration } from '@tocsin/alertmanager-config';
import { LabelSet } from '@tocsin/model';
import type { JsonValue } from '@tocsin/settings';
import { describe, expect, it } from 'vitest';
import { integrationErrors, settingsOf, withTemplates } from './integration-settings.ts';

const configurationOf = (...settings: readonly JsonValue[]): Configuration => ({
  resolveTimeoutMs: 300_000,
  route: {
    id: '{}',
    key: '{}',
    receiver: 'r',
    matchers: [],
    continue: false,
    groupBy: 'all',
    groupWaitMs: 0,
    groupIntervalMs: 1,
    repeatIntervalMs: 1,
    muteTimeIntervals: [],
    activeTimeIntervals: [],
    routes: [],
  },
  receivers: [
    {
      name: 'r',
      labels: LabelSet.empty,
      integrations: settings.map((each, index) => ({
        type: 'webhook',
        integration: 'webhook',
        index,
        place: ['webhook_configs', index],
        sendResolved: true,
        settings: each,
        files: [],
      })),
    },
  ],
  inhibitRules: [],
  timeIntervals: [],
  templates: [],
  rendered: '',
  hash: 0,
  warnings: [],
  warningDetails: [],
});

describe('settings of an integration', () => {
  it('have the same hash in any order of their keys, and another one if a value differs', () => {
    const hashOf = (settings: JsonValue): string => settingsOf({ type: 'webhook', settings }).hash;
    expect(hashOf({ a: 1, b: { d: 1, c: [2] } })).toBe(hashOf({ b: { c: [2], d: 1 }, a: 1 }));
    expect(hashOf({ a: 1 })).not.toBe(hashOf({ a: 2 }));
  });

  it('contain the templates only if something is rendered', () => {
    const templates = [{ name: 't.tmpl', text: '{{ define "x" }}y{{ end }}' }];
    const [plain, rendering] =
      withTemplates(configurationOf({ url: 'http://h/' }, { url: 'http://h/{{ template "x" }}' }), templates)
        .receivers[0]?.integrations ?? [];
    expect(plain?.settings).toEqual({ url: 'http://h/' });
    expect(rendering?.settings).toEqual({ url: 'http://h/{{ template "x" }}', templates });
  });

  it('are all checked when the configuration is loaded, and errors are reported with their position', () => {
    const refuse = (_integration: string, json: string): string | undefined =>
      json.includes('bad') ? 'url: not good' : undefined;
    const errors = integrationErrors(
      configurationOf({ url: 'bad1' }, { url: 'ok' }, { url: 'bad2' }),
      refuse,
    );
    expect(errors.map(({ receiverIndex, place, message }) => [receiverIndex, place[1], message])).toEqual([
      [0, 0, 'receiver "r": webhook_configs[0]: url: not good'],
      [0, 2, 'receiver "r": webhook_configs[2]: url: not good'],
    ]);
    expect(integrationErrors(configurationOf({ url: 'ok' }), refuse)).toEqual([]);
  });
});
