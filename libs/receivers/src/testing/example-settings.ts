import type { JsonValue } from '@tocsin/settings';
import { integrations } from '../integrations.ts';

const sigv4 = { region: 'eu-central-1', access_key: 'KEY', secret_key: 'SECRET' };
/** What the global section or the environment usually contains. */
const MORE: Readonly<Record<string, object>> = {
  email: { hello: 'localhost' },
  opsgenie: { api_url: 'http://opsgenie/' },
  pagerduty: { url: 'http://pagerduty/' },
  sns: { sigv4 },
  'grafana/sns': { sigv4 },
  telegram: { api_url: 'http://telegram', chat_id: 1 },
  victorops: { api_url: 'http://victorops/' },
  webex: { api_url: 'http://webex/' },
  wechat: { api_url: 'http://wechat/' },
};

/** The settings of the example in the reference, with texts instead of files, which receivers do not read. */
export function settingsOfExample(type: string): object {
  const definition = integrations.get(type);
  if (definition === undefined) throw new Error(`no integration ${type}`);
  return { ...(withoutFiles(definition.schema.example) as object), ...MORE[type] };
}

const withoutFiles = (value: JsonValue): JsonValue => {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, each]) => [name.replace(/_file$/, ''), withoutFiles(each)]),
  );
};
