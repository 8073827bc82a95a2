import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { HEAD_BYTES_MAX, ResponseRepair } from './repair-responses.ts';

function repaired(...pieces: readonly string[]): string {
  let text = '';
  const repair = new ResponseRepair((bytes) => void (text += bytes?.toString('latin1') ?? '<end>'));
  repair.expectResponse();
  for (const piece of pieces) repair.take(Buffer.from(piece, 'latin1'));
  return text;
}

describe('the repair of a response', () => {
  it('keeps the body as it is, wherever the packets are split', () => {
    const piece = fc.constantFrom('\n', '\r\n', '0\r\n\r\n', 'HTTP/1.1 100\n\n', 'a ', '\u00ff');
    const chunks = fc.array(fc.array(piece, { minLength: 1 }).map((pieces) => pieces.join('')));
    fc.assert(
      fc.property(chunks, fc.integer({ min: 1, max: 40 }), (bodies, size) => {
        const framed = (padding: string): string =>
          [...bodies, ''].map((body) => `${body.length.toString(16)}${padding}\r\n${body}\r\n`).join('');
        const given = `HTTP/1.1 100 Go\n\nHTTP/1.1  200 OK\nA: b\n c\ntransfer-encoding: Chunked\n\n${framed('  ')}`;
        expect(repaired(...(given.match(new RegExp(`[^]{1,${size}}`, 'g')) ?? []))).toBe(
          `HTTP/1.1 200 \r\nA: b c\r\nTransfer-Encoding: chunked\r\n\r\n${framed('')}`,
        );
      }),
    );
  });

  it('fails for endless headers and endless informational responses', () => {
    const endless = (text: string): string => text.repeat(HEAD_BYTES_MAX / text.length + 1);
    expect(() => repaired('HTTP/1.1 200 OK\nA: ', endless('a'))).toThrow('bytes of headers');
    expect(() => repaired(endless('HTTP/1.1 102\n\n'))).toThrow('bytes of headers');
  });
});
