import { describe, expect, it } from 'vitest';
import { adminApiRefusal } from './callers.ts';
import { unnamed, type Identity } from './identity.ts';

const refusal = (
  method: Identity['method'],
  headers: Readonly<Record<string, string>>,
  isEnabled = false,
  verb = 'POST',
): string =>
  adminApiRefusal(
    { method: verb, identity: unnamed(method), headers },
    {
      isEnabled,
      flag: '--open',
      externalUrl: 'https://alerts.example.org/am',
      hosts: ['Inner.example.net', '*.svc'],
    },
  ) ?? '';

describe('an admin API', () => {
  it('requires a login on a network address, and explains how to allow access', () => {
    expect(refusal('anonymous', {})).toMatch(/--web\.config\.file.*--open/);
    expect(refusal('anonymous', {}, true)).toBe('');
    expect(refusal('password', {})).toBe('');
    expect(refusal('loopback', {})).toBe('');
  });

  it.each([
    { host: 'localhost:9096', origin: 'http://evil.example' },
    { host: 'localhost:9096', origin: 'null' },
    { host: 'localhost:9096', 'sec-fetch-site': 'cross-site' },
    { host: 'alerts.example.org', 'sec-fetch-site': 'cross-site' },
    { host: 'localhost:9096', origin: 'http://localhost:8080', 'sec-fetch-site': 'same-site' },
    // DNS rebinding: the domain of the page points to this server now.
    { host: 'evil.example:9096', origin: 'http://evil.example:9096' },
    { host: 'evil.example', origin: 'https://evil.example', 'sec-fetch-site': 'same-origin' },
    { host: '127.0.0.1.evil.example', origin: 'http://127.0.0.1.evil.example' },
    { host: 'localhost.evil.example', origin: 'http://localhost.evil.example' },
  ])('rejects requests from web pages of other sites: %j', (headers) => {
    for (const caller of ['loopback', 'anonymous'] as const)
      expect(refusal(caller, headers, true)).toContain('web pages of other sites');
  });

  it.each([
    { host: 'localhost:9096', origin: 'http://localhost:9096' },
    { host: '127.0.0.1:9096', origin: 'http://127.0.0.1:9096', 'sec-fetch-site': 'same-origin' },
    { host: '[::1]:9096', origin: 'http://[::1]:9096' },
    { host: 'scheduler:9096', origin: 'http://scheduler:9096' },
    { host: 'alerts.example.org', origin: 'https://alerts.example.org' },
    { host: 'inner.example.com', origin: 'https://alerts.example.org', 'sec-fetch-site': 'same-origin' },
    { host: 'tocsin.example.com' },
  ])('accepts requests from its own pages and from programs: %j', (headers) => {
    expect(refusal('loopback', headers)).toBe('');
  });

  it('answers reads without a login only under known names, because browsers send no origin with them', () => {
    const read = (host: string, caller: Identity['method'] = 'loopback'): string =>
      refusal(caller, { host }, true, 'GET');
    for (const host of [
      'evil.example:9093',
      'evil.example.',
      'alerts.example.org.evil.example',
      'evilsvc.example',
    ])
      expect(read(host)).toMatch(/^Host: ".*" is unknown.*--web.allowed-host/);
    for (const host of [
      'localhost:9093',
      '10.0.0.1',
      'alerts.example.org:9093',
      'inner.example.net',
      'a.b.svc:1',
    ])
      expect(read(host)).toBe('');
    expect(read('evil.example', 'password')).toBe('');
    expect(refusal('loopback', { host: 'a.svc', origin: 'http://a.svc' })).toBe('');
  });

  it('accepts its own pages under any host name after a login', () => {
    const page = { host: 'inner.example.com', origin: 'http://inner.example.com' };
    expect(refusal('password', page)).toBe('');
    expect(refusal('password', { ...page, origin: 'http://evil.example' })).not.toBe('');
  });
});
