/** Writes and searches lines of text without creating one large string, which would cost more than the disk. */
const LINE_FEED = 0x0a;
/** UTF-8 needs at most this many bytes for one element of a string. */
const BYTES_PER_CHAR = 3;

export function bytesOfLines(lines: readonly string[]): Buffer {
  const bytes = Buffer.allocUnsafe(lines.reduce((sum, { length }) => sum + length * BYTES_PER_CHAR + 1, 0));
  let end = 0;
  for (const line of lines) {
    end += bytes.write(line, end);
    bytes[end++] = LINE_FEED;
  }
  return bytes.subarray(0, end);
}

/** Returns the lines that contain one of the texts, in their order. Empty lines are left out. */
export function linesContaining(bytes: Buffer, texts: readonly string[]): readonly string[] {
  if (texts.includes('')) return bytes.toString().split('\n').filter(Boolean);
  const endByStart = new Map<number, number>();
  for (const text of texts) {
    for (let at = bytes.indexOf(text); at >= 0;) {
      const lineFeed = bytes.indexOf(LINE_FEED, at + 1);
      const end = lineFeed < 0 ? bytes.length : lineFeed;
      endByStart.set(bytes.lastIndexOf(LINE_FEED, at) + 1, end);
      at = bytes.indexOf(text, end);
    }
  }
  return [...endByStart]
    .sort(([left], [right]) => left - right)
    .map(([start, end]) => bytes.toString('utf8', start, end));
}
