import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { expect, it } from 'vitest';
import { authoritiesIn, trustedText } from './authorities.ts';
import { chainRefusal } from './certificate-rules.ts';

it('trusts the authorities of the system, and those of Node.js only in place of a missing bundle', (context) => {
  const base = mkdtempSync(join(tmpdir(), 'tocsin-authorities-'));
  context.onTestFinished(() => rmSync(base, { recursive: true }));
  const at = (name: string): string => join(base, name);
  for (const folder of ['certs', 'own']) mkdirSync(at(folder));
  for (const name of ['bundle', 'file', 'extra', 'certs/a', 'own/b']) writeFileSync(at(name), `<${name}>`);
  const trusted = (bundle: string, environment: NodeJS.ProcessEnv): string =>
    [...new Set(trustedText(environment, [at(bundle)], [at('certs')]).match(/<.*?>|BEGIN/g))].join(' ');
  const both = { SSL_CERT_FILE: at('file'), SSL_CERT_DIR: `${at('missing')}:${at('own')}` };
  expect(trusted('bundle', {})).toBe('<bundle> <certs/a>');
  expect(trusted('bundle', { NODE_EXTRA_CA_CERTS: at('extra') })).toBe('<bundle> <extra> <certs/a>');
  expect(trusted('bundle', both)).toBe('<file> <own/b>');
  expect(trusted('missing', { SSL_CERT_FILE: at('file') })).toBe('<file> <certs/a> BEGIN');
  expect(trusted('missing', both)).toBe('<file> <own/b>');
});

it('finds no flaw in a public root', () => {
  const roots = authoritiesIn(rootCertificates.join('\n'));
  expect(roots.certificates).toHaveLength(rootCertificates.length);
  const refusals = roots.certificates.map((root) => chainRefusal(root, [], roots)?.message);
  expect(refusals.filter((message) => message !== undefined)).toEqual([]);
});
