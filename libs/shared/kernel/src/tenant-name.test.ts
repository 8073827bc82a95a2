import { expect, it } from 'vitest';
import { tenantNameError } from './tenant-name.ts';

it.each(['', '.', '..', 'a/b', '../a', 'a|b', 'a, b', 'ä', 'a\0', 'x'.repeat(151)])(
  'refuses %j as the name of a tenant',
  (name) => {
    expect(tenantNameError(name)).toContain('expected');
  },
);

it('accepts the names that Mimir accepts', () => {
  for (const name of ['1', "a!-_.*'()", 'x'.repeat(150)]) expect(tenantNameError(name)).toBeUndefined();
});
