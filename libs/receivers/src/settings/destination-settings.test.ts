import { describe, expect, it } from 'vitest';
import { choosesDestination } from './destination-settings.ts';
import { describeIntegration } from './description.ts';
import { grafanaSchemas, integrationSchemas } from './schemas.ts';
import { integrationType } from './setting-rows.ts';

const schemas = [...integrationSchemas.values(), ...grafanaSchemas.values()];
const LIKE_AN_ADDRESS =
  /^(to|to_?(user|party|tag)|addresses|responders|recipient(_id)?|mention(users|groups)|phone_number|device|channel|room_id|chat_?id|project|(kafka)?topic|\w+_arn|routing_key|smarthost)$/i;

describe.each(schemas.map((each) => [integrationType(each), each] as const))('%s', (_, schema) => {
  const { settings } = describeIntegration(schema);

  it('declares a destination that consists of its own settings', () => {
    const declared = [...schema.destination.endpoint, ...schema.destination.recipients];
    expect(declared).not.toEqual([]);
    for (const path of declared) expect(settings.map(({ name }) => name)).toContain(path.split('.')[0]);
  });

  it('declares every URL, every secret that is a template, and everything that is named like a recipient', () => {
    const suspects = settings.filter(
      ({ isSecret, isTemplate, name, type }) =>
        type === 'url' || (isSecret && isTemplate) || LIKE_AN_ADDRESS.test(name),
    );
    expect(suspects.map(({ name }) => name).filter((name) => !choosesDestination(schema, name))).toEqual([]);
  });
});
