/** Every command loads this file. It is separate from the tables, whose dates need much more code. */

// Anyone can send alerts and silences that contain escape sequences, line breaks, or marks that change the
// direction of the text.
const UNPRINTABLE = /[\u0000-\u001f\u007f-\u009f\u202a-\u202e\u2066-\u2069]/g;

/** Shows control characters as `\n`, `\x1b` or `\u202e`. */
export const printable = (text: string): string =>
  text.replaceAll(UNPRINTABLE, (character) => {
    const named = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }[character];
    if (named !== undefined) return named;
    const code = character.codePointAt(0) ?? 0;
    return code < 0x100 ? `\\x${code.toString(16).padStart(2, '0')}` : `\\u${code.toString(16)}`;
  });
