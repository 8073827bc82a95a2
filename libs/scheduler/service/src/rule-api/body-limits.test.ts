import { BODY_BYTES } from '@tocsin/kernel';
import { expect, it } from 'vitest';
import { schedulerRouteOf } from '../scheduler-http.ts';
import { ruleRoutes } from './rule-api.ts';

it('tells the server the right and the limit of every route that takes a body', () => {
  for (const { id, method, path, right } of ruleRoutes.filter(({ body }) => body !== undefined)) {
    const target = { method, path: path.replaceAll(/\{\w+\}/g, 'a') };
    const route = schedulerRouteOf({ ...target, query: [], headers: {}, body: new Uint8Array() });
    expect(route?.right, id).toBe(right);
    expect(route?.bodyBytesMax, id).toBeGreaterThan(BODY_BYTES.small);
  }
});
