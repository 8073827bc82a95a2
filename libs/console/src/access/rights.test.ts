import { expect, it } from 'vitest';
import { rightsOf, rolesOf } from './rights.ts';

const db = { name: 'team', type: '=', value: 'db' } as const;
const web = { name: 'team', type: '=~', value: 'web|app' } as const;
const me = { rights: { view: [[]], respond: [[db], [web]] } };

it('offers an action only for the alerts of a grant, with the matchers of that grant', () => {
  const { may, mayAll, requiredMatchers } = rightsOf(me);
  expect(['db', 'app', 'webshop'].map((team) => may('respond', { team }))).toEqual([true, true, false]);
  expect([mayAll('view'), mayAll('respond'), may('edit')]).toEqual([true, false, false]);
  expect(requiredMatchers({ team: 'app' })).toEqual([web]);
});

it('names a lower role only if it applies to more alerts', () => {
  expect(rolesOf(me)).toEqual(['Responder for team="db" or team=~"web|app"', 'Viewer for all alerts']);
  expect(rolesOf({ rights: { view: [[db]], respond: [[db]] } })).toEqual(['Responder for team="db"']);
});
