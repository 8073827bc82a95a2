import { describe, expect, it } from 'vitest';
import { readUri } from './post-body.ts';

// Expected results are those of Alertmanager 0.25.
describe('generatorURL of an alert', () => {
  it.each([
    'http://p.test/graph?g0.expr=up == 0',
    'http://p.test/d/My board',
    'http://p.test/#a b',
    'http://p.test/?a="b"&c={d}',
    'http://p.test/ü',
    'mailto:ops@x.test',
    '/graph',
    '*',
    '',
  ])('accepts %s', (uri) => expect(readUri(uri, 0)).toBe(uri));

  it.each(['p.test/x', 'http://p test/', 'http://p.test/\n', ' http://p.test/', ':x', '**'])(
    '%j is refused',
    (uri) => expect(() => readUri(uri, 3)).toThrow('3.generatorURL in body must be of type uri'),
  );
});
