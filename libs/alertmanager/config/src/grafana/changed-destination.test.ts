import { grafanaSchemas } from '@tocsin/receivers';
import type { SettingRows } from '@tocsin/receivers';
import { expect, it } from 'vitest';
import { contactPointSchema } from '../sections/contact-point.ts';
import { isDestination } from './changed-destination.ts';
import { withKeptSecrets, type ContactPoint, type ContactPointSettings } from './edited-contact-points.ts';

const MASK = '[REDACTED]';
const oauth2 = { client_id: 'a', client_secret: 'hunter2', token_url: 'https://login.test' };
const stored = { url: 'https://hook.test', password: 'hunter2', http_config: { oauth2 } };
const masked = { url: MASK, password: MASK, http_config: { oauth2: { ...oauth2, client_secret: MASK } } };
const withOauth2 = (more: ContactPointSettings): ContactPointSettings => ({
  http_config: { oauth2: { ...masked.http_config.oauth2, ...more } },
});
const pointOf = (settings: ContactPointSettings): ContactPoint => ({
  uid: 'a',
  name: 'a',
  type: 'webhook',
  disableResolveMessage: false,
  settings,
});
const save = (change: ContactPointSettings): ContactPointSettings =>
  withKeptSecrets(pointOf({ ...masked, ...change }), pointOf(stored));

it.each<ContactPointSettings>([
  { url: 'https://evil.test' },
  { URL: 'https://evil.test' },
  { tlsConfig: { insecureSkipVerify: true } },
  { tlsConfig: { caCertificate: 'mine' } },
  withOauth2({ token_url: 'https://evil.test' }),
  withOauth2({ proxy_config: { proxy_url: 'http://evil.test' } }),
  { ...withOauth2({ token_url: 'https://evil.test' }), 'http_config.oauth2.token_url': oauth2.token_url },
])('keeps no masked secret after the change %j', (change) => {
  expect(() => save(change)).toThrow(/password.*expected the secret itself/);
});

it('keeps secrets while the destination stays, and accepts a new one together with all secrets', () => {
  const harmless = { url: stored.url, title: 'new', tlsConfig: { insecureSkipVerify: false } };
  expect(save(harmless)).toEqual({ ...stored, ...harmless });
  const moved = { ...stored, url: 'https://new.test' };
  expect(save(moved)).toEqual(moved);
});

it('refuses a mask for which no secret is stored, instead of saving none', () => {
  expect(() => save({ authorization_credentials: MASK })).toThrow(
    /^authorization_credentials: .*none is stored/,
  );
});

it('knows every setting of a contact point that looks like an address, except for links in messages', () => {
  const namesIn = (rows: SettingRows): readonly string[] =>
    Object.entries(rows).flatMap(([name, row]) =>
      'fields' in row
        ? namesIn(row.fields)
        : row.type === 'url' || /url|host|server|proxy/i.test(name)
          ? name
          : [],
    );
  const names = [...grafanaSchemas.values()]
    .flat()
    .flatMap(({ name }) => namesIn(contactPointSchema(name, '')?.settings ?? {}));
  expect(names).toContain('kafkaRestProxy');
  expect([...new Set(names)].filter((name) => !isDestination(name))).toMatchInlineSnapshot(`
    [
      "avatar_url",
      "client_url",
      "icon_url",
      "proxy_connect_header",
    ]
  `);
});
