/**
 * @module settings/ini
 *
 * Parses ini files like Grafana. Common parsers truncate values, treat dots in section names as nesting, or
 * keep quotes. The rules are:
 *  - `[section]` is followed by lines with `key = value` or `key : value`. Dots in section names have no
 *    meaning. Keys before the first section belong to the section ''. If a key occurs several times, the last
 *    value is used.
 *  - `#` and `;` begin a comment at the start of a line or after white space, so a password may contain them.
 *    Grafana truncates such a password unless it is quoted.
 *  - The quotes `"…"`, `'…'` and `` `…` `` are removed. `"""…"""` and `` `…` `` may contain any text,
 *    including line breaks.
 *  - An unquoted line that ends with `\` is continued on the next line.
 *  - `${NAME}` and `$__env{NAME}` are replaced with environment variables, and `$__file{path}` with the text
 *    of a file without surrounding white space. As in Grafana, a variable that is not set is empty.
 */
import { AppError, messageOf } from '@tocsin/kernel';

export interface IniEntry {
  readonly section: string;
  readonly key: string;
  readonly value: string;
  /** The first line is 1. */
  readonly line: number;
}

export interface IniFile {
  /** The name of the file for messages. */
  readonly name: string;
  /** All entries in the order of the file. */
  readonly entries: readonly IniEntry[];
  /** Returns the last entry with this key. */
  find(section: string, key: string): IniEntry | undefined;
}

/** The maximum number of characters in a file. */
const iniLengthMax: number = 4 * 1024 * 1024;

/**
 * Throws AppError `invalid` with one line for each error, which contains file, line and the expected text.
 */
export function parseIni(text: string, name: string): IniFile {
  if (text.length > iniLengthMax) throw AppError.invalid(`${name}: longer than ${iniLengthMax} characters`);
  const reader = new IniReader(text.replace(/^\uFEFF/, ''), name);
  reader.readAll();
  if (reader.errors.length > 0) throw AppError.invalid(reader.errors.join('\n'));
  const found = new Map(reader.entries.map((entry) => [`${entry.section}\n${entry.key}`, entry]));
  return { name, entries: reader.entries, find: (section, key) => found.get(`${section}\n${key}`) };
}

class IniReader {
  readonly entries: IniEntry[] = [];
  readonly errors: string[] = [];
  readonly #name: string;
  readonly #lines: readonly string[];
  #at = 0;
  #section = '';

  constructor(text: string, name: string) {
    this.#name = name;
    this.#lines = text.split(/\r\n|\n|\r/);
  }

  readAll(): void {
    while (this.#at < this.#lines.length) {
      const line = this.#at + 1;
      const text = (this.#lines[this.#at++] ?? '').trim();
      if (text === '' || text.startsWith('#') || text.startsWith(';')) continue;
      if (text.startsWith('[')) this.#readSection(text, line);
      else this.#readEntry(text, line);
    }
  }

  #readSection(text: string, line: number): void {
    const match = /^\[([^\]]+)\]\s*(?:[#;].*)?$/.exec(text);
    if (match?.[1] === undefined)
      this.#fail(line, `${JSON.stringify(text)} is not a section like [unified_alerting]`);
    else this.#section = match[1].trim();
  }

  #readEntry(text: string, line: number): void {
    const match = /^(?:"([^"]*)"|`([^`]*)`|([^=:]*?))\s*[=:]\s*(.*)$/.exec(text);
    const key = match?.[1] ?? match?.[2] ?? match?.[3] ?? '';
    // The message does not contain the line, because it may contain a secret.
    if (match === null) return this.#fail(line, 'expected [section] or key = value');
    if (key === '') return this.#fail(line, 'the key before the = is missing');
    const value = this.#readValue(match[4] ?? '', line);
    if (value !== undefined) this.entries.push({ section: this.#section, key, value, line });
  }

  #readValue(text: string, line: number): string | undefined {
    for (const fence of ['"""', '`'])
      if (text.startsWith(fence)) return this.#readFenced(text.slice(fence.length), fence, line);
    const quoted = /^(?:"((?:[^"\\]|\\.)*)"|'([^']*)')\s*(?:[#;].*)?$/.exec(text);
    if (quoted !== null) return quoted[1]?.replaceAll('\\"', '"') ?? quoted[2] ?? '';
    let joined = text;
    while (joined.endsWith('\\') && this.#at < this.#lines.length) {
      joined = joined.slice(0, -1) + (this.#lines[this.#at++] ?? '').trim();
    }
    return joined.replace(/(?:^|\s+)[#;].*$/s, '').trim();
  }

  #readFenced(rest: string, fence: string, line: number): string | undefined {
    let text = rest;
    while (!text.includes(fence)) {
      if (this.#at >= this.#lines.length) {
        this.#fail(line, `a value begins with ${fence} that never ends`);
        return undefined;
      }
      text += `\n${this.#lines[this.#at++] ?? ''}`;
    }
    return text.slice(0, text.indexOf(fence));
  }

  #fail(line: number, error: string): void {
    this.errors.push(`${this.#name} line ${line}: ${error}`);
  }
}

export interface VariableLookup {
  env(name: string): string | undefined;
  /** Returns the text of a file. Throws if it is unreadable. */
  file(path: string): string;
}

/**
 * Replaces `${NAME}`, `$__env{NAME}` and `$__file{path}`. Variables in their values are not replaced. Throws
 * AppError `invalid`.
 */
export function expandVariables(text: string, lookup: VariableLookup): string {
  return text.replace(/\$(__[a-z]+)?\{([^}]*)\}/g, (_all, provider: string | undefined, name: string) => {
    if (provider === undefined || provider === '__env') return lookup.env(name.trim()) ?? '';
    if (provider === '__file') {
      try {
        return lookup.file(name.trim()).trim();
      } catch (cause) {
        throw AppError.invalid(`$__file{${name}}: ${messageOf(cause)}`);
      }
    }
    throw AppError.invalid(`$${provider}{…} is not known; expected $__env{NAME} or $__file{path}`);
  });
}
