/** Flags of the `tocsin` commands, declared in one place so that the help always matches the parser. */
import { AppError } from '@tocsin/kernel';
import { isFlag, parseFlags, type FlagSyntax } from '@tocsin/settings';

export interface FlagSpec extends FlagSyntax {
  readonly default?: string;
  readonly isRequired?: boolean;
  readonly doc: string;
  /** The only accepted values. */
  readonly values?: readonly string[];
  /** Accepted for compatibility with other tools, but not shown in the help. */
  readonly isHidden?: boolean;
}
export type FlagSpecs = Readonly<Record<string, FlagSpec>>;

export interface Arguments {
  /** The value of the flag, else of a configuration file, else the default. For a list, the last item. */
  readonly flags: ReadonlyMap<string, string>;
  /** The names of the flags on the command line. */
  readonly given: readonly string[];
  readonly words: readonly string[];
  text(name: string): string;
  is(name: string): boolean;
  /** Items of a list, in the order given. */
  all(name: string): readonly string[];
}

/**
 * `configured`: values from configuration files, by any of the flag's long names. Throws AppError
 * `invalid` for an unknown flag, one without its value, one that is missing, and a word that is none of its values.
 */
export function readArguments(
  args: readonly string[],
  specs: FlagSpecs,
  configured: ReadonlyMap<string, string> = new Map(),
): Arguments {
  const { errors, given, words } = parseFlags(args, specs);
  if (errors[0] !== undefined) throw AppError.invalid(errors[0]);
  const lists = new Map<string, readonly string[]>();
  for (const [name, spec] of Object.entries(specs)) {
    const fallback = configuredValue(name, spec, configured) ?? spec.default;
    const values = given.get(name) ?? (fallback === undefined ? [] : [fallback]);
    const odd = values.find((value) => !isAllowed(spec, value));
    if (odd !== undefined) {
      const allowed = spec.type === 'boolean' ? ['true', 'false'] : (spec.values ?? []);
      throw AppError.invalid(`--${name} ${odd}: expected one of ${allowed.join(', ')}`);
    }
    if (values.length === 0 && spec.isRequired === true)
      throw AppError.invalid(`--${name} is required: ${spec.doc}`);
    lists.set(name, values);
  }
  const flags = new Map([...lists].flatMap(([name, list]) => list.slice(-1).map((value) => [name, value])));
  return {
    flags,
    given: [...given.keys()],
    words,
    text: (name) => flags.get(name) ?? '',
    is: (name) => flags.get(name) === 'true',
    all: (name) => lists.get(name) ?? [],
  };
}

const isAllowed = (spec: FlagSpec, value: string): boolean =>
  spec.type === 'boolean' ? value === 'true' || value === 'false' : (spec.values?.includes(value) ?? true);

function configuredValue(
  name: string,
  spec: FlagSpec,
  configured: ReadonlyMap<string, string>,
): string | undefined {
  for (const each of [name, ...(spec.aliases ?? [])]) {
    const value = configured.get(each);
    if (value !== undefined) return value;
  }
  return undefined;
}

/** An argument before the command is known. */
interface FlagToken {
  /** The flags of this argument: one, or the letters of `-ais`. */
  readonly names: readonly string[];
  /** Whether the next argument is the value of the last. */
  readonly takesNext: boolean;
}

/** Undefined for a word. `names` is empty for a flag that is not among `specs`. */
export function flagToken(arg: string, specs: FlagSpecs): FlagToken | undefined {
  if (!isFlag(arg)) return undefined;
  const { errors, given, words } = parseFlags([arg, 'value'], specs);
  return { names: errors.length === 0 ? [...given.keys()] : [], takesNext: words.length === 0 };
}

/** Lines of help, one for each flag that is shown. */
export function flagHelp(specs: FlagSpecs): readonly string[] {
  const shown = Object.entries(specs).filter(([, spec]) => spec.isHidden !== true);
  const heads = shown.map(([name, spec]) => flagHead(name, spec));
  const width = Math.max(0, ...heads.map((head) => head.length)) + 2;
  return shown.map(
    ([, spec], index) => `  ${(heads[index] ?? '').padEnd(width)}${spec.doc}${remarkOf(spec)}`,
  );
}

function flagHead(name: string, { short, type }: FlagSpec): string {
  return `${short === undefined ? '    ' : `-${short}, `}--${name}${type === 'boolean' ? '' : '='}`;
}

function remarkOf(spec: FlagSpec): string {
  const remarks = [
    ...(spec.values === undefined ? [] : [spec.values.join(' | ')]),
    ...(spec.isRequired === true ? ['required'] : []),
    ...(spec.isList === true ? ['repeatable'] : []),
    ...(spec.default === undefined || spec.default === '' ? [] : [`default ${spec.default}`]),
    ...(spec.aliases === undefined ? [] : [`also ${spec.aliases.map((alias) => `--${alias}`).join(', ')}`]),
  ];
  return remarks.length === 0 ? '' : ` (${remarks.join('; ')})`;
}

/** Returns the word of a command that takes one. Throws AppError `invalid` with `message` if it is missing. */
export function onlyWord({ words: [word] }: Arguments, message: string): string {
  if (word === undefined) throw AppError.invalid(message);
  return word;
}
