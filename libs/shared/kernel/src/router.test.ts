import { describe, expect, it } from 'vitest';
import { Router } from './router.ts';

const router = new Router([
  { method: 'GET', path: '/rules/{uid}', right: 'view', name: 'read one' },
  { method: 'PUT', path: '/rules/{uid}', right: 'view', name: 'write one' },
  { method: ['GET', 'HEAD'], path: '/rules/export', right: 'view', name: 'export' },
  { method: 'DELETE', path: '/groups/{folder}/{group:.+}', right: 'view', name: 'delete group' },
  { method: 'GET', path: '/years/{year:[0-9]{4}}', right: 'view', name: 'year' },
]);
const found = (method: string, path: string): unknown => {
  const match = router.find({ method, path });
  return match && [match.route.name, { ...match.parameters }];
};

describe('Router', () => {
  it('finds a route by method and path', () => {
    expect(found('GET', '/rules/export')).toEqual(['export', {}]);
    expect(found('HEAD', '/rules/export')).toEqual(['export', {}]);
  });

  it('passes one segment for each parameter', () => {
    expect(found('GET', '/rules/a b')).toEqual(['read one', { uid: 'a b' }]);
    expect(found('GET', '/rules/a/b')).toBeUndefined();
    expect(found('GET', '/rules/')).toBeUndefined();
  });

  it('prefers a path without parameters, unless it lacks the method', () => {
    expect(found('PUT', '/rules/export')).toEqual(['write one', { uid: 'export' }]);
  });

  it('supports expressions for parameters', () => {
    expect(found('DELETE', '/groups/team/disk/full')).toEqual([
      'delete group',
      { folder: 'team', group: 'disk/full' },
    ]);
    expect(found('GET', '/years/2024')).toEqual(['year', { year: '2024' }]);
    expect(found('GET', '/years/24')).toBeUndefined();
  });

  it('lists the methods of a path, each once, and none for an unknown path', () => {
    expect(router.methodsOf('/rules/export')).toEqual(['GET', 'HEAD', 'PUT']);
    expect(router.methodsOf('/rules/a')).toEqual(['GET', 'PUT']);
    expect(router.methodsOf('/nothing')).toEqual([]);
  });
});
