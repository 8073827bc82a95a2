import { expect, it } from 'vitest';
import { serverAttributes, traceIdOf } from './tracing.ts';

it.each([
  ['receivers:9098', 'receivers', 9098],
  ['[fd00::1]:9095', 'fd00::1', 9095],
  ['dns:///receivers:9098', 'receivers', 9098],
  ['in-process', 'in-process', undefined],
  ['https://user:p@ss@prometheus/token?key=secret', 'prometheus', 443],
  ['postgres://user:secret@db:5432/shop', 'db', 5432],
  ['postgres://user:123/secret@db/shop', undefined, undefined],
  ['http://prometheus?password=top@secret', undefined, undefined],
  ['host=db password=secret', undefined, undefined],
])('takes nothing but host and port from %s', (target, address, port) =>
  expect(serverAttributes(target)).toEqual({ 'server.address': address, 'server.port': port }),
);

it('returns a trace ID only for a trace that is sampled', () => {
  const traceId = 'ab'.repeat(16);
  const ids = ['01', '03', '00', '02', 'x'].map((flags) =>
    traceIdOf(`00-${traceId}-${'cd'.repeat(8)}-${flags}`),
  );
  expect(ids).toEqual([traceId, traceId, '', '', '']);
});
