import { documentOf, type JsonValue } from '@tocsin/settings';
import { expect, it } from 'vitest';
import { checkApiLimits } from './api-limits.ts';

const many = (count: number, of: (index: number) => JsonValue): JsonValue[] =>
  Array.from({ length: count }, (_, index) => of(index));

function check(routes: readonly JsonValue[], integrations = 1): void {
  const receivers = [
    { name: 'r', webhook_configs: many(integrations, () => ({ url: 'http://sink.test/' })) },
  ];
  checkApiLimits(documentOf({ route: { receiver: 'r', routes }, receivers }), []);
}

it.each([
  ['routes that continue', many(201, () => ({ continue: true })), 1],
  ['routes times integrations', many(15, () => ({ continue: true })), 15],
  ['nested routes', many(15, () => ({ continue: true, routes: many(15, () => ({ continue: true })) })), 1],
  ['different labels', many(201, (n) => ({ continue: true, matchers: [`team${n}=a`] })), 1],
  ['patterns', many(201, (n) => ({ continue: true, matchers: [`team=~"a|${n}"`] })), 1],
  ['the same value', many(201, (n) => ({ continue: true, matchers: [n % 2 ? 'a=b' : 'a = "b"'] })), 1],
  ['one receiver', [], 201],
])('refuses too many notifications for one alert through %s', (_, routes, integrations) => {
  expect(() => check(routes, integrations)).toThrow('at most 200 notifications for one alert');
});

it.each([
  ['do not continue', many(2000, (n) => ({ matchers: [`team=~"${n}"`] }))],
  ['need different values', many(2000, (n) => ({ continue: true, matchers: [`namespace="${n}"`] }))],
  ['need different values in match', many(2000, (n) => ({ continue: true, match: { namespace: `${n}` } }))],
])('accepts many routes that %s', (_, routes) => {
  expect(() => check(routes, 5)).not.toThrow();
});

it.each([
  [{ group_interval: '1ms' }, 'group_interval: expected at least 1s, found 1ms'],
  [{ routes: [{ repeat_interval: '999ms' }] }, 'repeat_interval: expected at least 1s'],
  [{ group_by: ['a'.repeat(40_000)] }, 'route.routes.0.group_by.0: expected at most 32768 characters'],
])('refuses a route with a tiny interval or a long text (%#)', (route, message) => {
  expect(() => check([route])).toThrow(message);
});
