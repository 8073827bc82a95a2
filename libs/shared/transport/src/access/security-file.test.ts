import { readYaml } from '@tocsin/runtime';
import { expect, it } from 'vitest';
import { readSecurityFile } from './security-file.ts';

it('gives all tenants to admins, and only the default tenant to others', () => {
  const text =
    "grants: [{users: [a], role: admin}, {users: [a], role: editor}, {users: [a], role: viewer, tenants: ['*']}]";
  expect(readSecurityFile(readYaml(text)).grants.map(({ grant }) => grant.tenants)).toEqual([
    'all',
    [''],
    'all',
  ]);
});

it.each([
  ['', 'the file is empty'],
  [
    'anonymous: root',
    'line 1, column 12: anonymous: expected one of sender, viewer, responder, editor, admin, found "root"',
  ],
  ['grants: [{groups: [a], role: viewer, matcher: [a=b]}]', 'unknown field "matcher"'],
  ['grants: [{groups: [a], role: viewer, matchers: []}]', 'matchers: expected at least one entry'],
  ['grants: [{groups: [a], role: viewer, matchers: [team]}]', 'grants[0].matchers[0]: '],
  ['grants: [{groups: [a], role: sender, matchers: [a=b]}]', 'a sender cannot be limited by labels'],
  ['tokens: [{name: a, hash_file: a, role: viewer, read_secrets: true}]', 'expected the role editor'],
  ['grants: [{role: admin}]', 'groups or users is required'],
  ['tokens: [{name: a, hash_file: a}]', 'role is required'],
  ['tokens: [{name: a}, {name: a}]', 'another token has the name "a"'],
  ['proxy: {user_header: X-User}', 'from is required'],
  ['proxy: {user_header: X-User, from: [10.0.0.0/33]}', 'expected a network like 10.0.0.5/32'],
  ['oidc: {issuer: "http://login.example.org"}', 'oidc.issuer: expected an https URL'],
  ['hosts: ["https://a.example.org"]', 'expected a name without a port'],
])('refuses the security file %j', (text, message) => {
  expect(() => readSecurityFile(readYaml(text))).toThrow(message);
});
