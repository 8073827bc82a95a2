import { describe, expect, it } from 'vitest';
import type { HttpRequest } from './http.ts';
import { tenantOfRequest } from './tenant-of-request.ts';

const withHeaders = (headers: Readonly<Record<string, string>>): HttpRequest => ({
  method: 'GET',
  path: '/api/v2/alerts',
  query: [],
  headers,
  body: new Uint8Array(),
});

describe('tenant of a request', () => {
  it.each([
    [{}, ''],
    [{ 'x-scope-orgid': ' team-a ' }, 'team-a'],
    [{ 'x-grafana-org-id': '7' }, '7'],
    [{ 'x-grafana-org-id': '1', 'x-scope-orgid': 'team-a' }, 'team-a'],
    [{ 'x-grafana-org-id': '7', 'x-scope-orgid': '' }, '7'],
  ])('is read from the headers %j: %j', (headers, tenant) => {
    expect(tenantOfRequest(withHeaders(headers))).toBe(tenant);
  });

  it('names the header, the value and the rule if the name is invalid', () => {
    expect(() => tenantOfRequest(withHeaders({ 'x-grafana-org-id': 'a b' }))).toThrow(
      /^X-Grafana-Org-Id "a b": expected 1 to 150 letters/,
    );
  });
});
