/** Compiled templates, which are parsed once and executed again and again. */
import { AppError } from '@tocsin/kernel';
import { goQuote, MAX_COMPILE_COST, sharePatternBudget } from '@tocsin/model';
import type { Definition, Unit } from './ast.ts';
import { BUILTINS } from './builtins.ts';
import { execute } from './evaluator.ts';
import { escapeTemplate, type HtmlTemplate } from './html-template.ts';
import { Budget, DEFAULT_LIMITS, STEPS_PER_PATTERN_UNIT, type TemplateLimits } from './limits.ts';
import { isEmptyBody, parseUnit } from './parser.ts';
import { BUDGET_SPENT, type TemplateBudget } from './template-budget.ts';
import type { CallContext, GoFunction, Value } from './values.ts';

export type FunctionTable = ReadonlyMap<string, GoFunction>;

export interface ExecuteOptions {
  /** Milliseconds since the epoch. */
  readonly now: number;
  readonly limits?: Partial<TemplateLimits>;
  /** The budget that this execution shares with others. Without it, only `limits` apply. */
  readonly budget?: TemplateBudget | undefined;
  /** Replace functions of the compiled template with the same name. Functions with other names are ignored. */
  readonly functions?: FunctionTable;
}

interface TemplateOptions {
  /** By default `zero`: a missing key in a map of strings gives an empty string. */
  readonly missingKey?: 'zero' | 'invalid';
}

/** How many compiled texts a set remembers. */
const COMPILED_MAX = 1_000;
/** The total length of these texts. The newest text is remembered even if it is longer. */
const COMPILED_LENGTH_MAX = 1024 * 1024;
/** The cost of preparing the data and starting an execution. */
const STEPS_PER_EXECUTION = 20;
/** The cost of parsing a character. */
const STEPS_PER_PARSED_UNIT = 4;

/**
 * Named definitions that can call each other. A set is immutable. Adding a text returns a new set that shares the
 * unchanged definitions, so a set can be extended for a single rendering.
 */
export class TemplateSet {
  readonly #functions: FunctionTable;
  /** The definitions that this set adds to its parent. */
  readonly #own: ReadonlyMap<string, Definition>;
  readonly #parent: TemplateSet | undefined;
  #merged: ReadonlyMap<string, Definition> | undefined;
  readonly #missingKey: 'zero' | 'invalid';
  /** Thousands of receivers often have the same texts. */
  readonly #compiled = new Map<string, Template>();
  #compiledLength = 0;

  private constructor(
    functions: FunctionTable,
    definitions: ReadonlyMap<string, Definition>,
    missingKey: 'zero' | 'invalid',
    parent?: TemplateSet,
  ) {
    this.#functions = functions;
    this.#own = definitions;
    this.#parent = parent;
    this.#missingKey = missingKey;
  }

  /** Merged only when it is needed. Otherwise each of a thousand files would copy the definitions of all before it. */
  get #definitions(): ReadonlyMap<string, Definition> {
    if (this.#merged !== undefined) return this.#merged;
    const layers = [this.#own];
    for (let set = this.#parent; set !== undefined; set = set.#parent) layers.push(set.#own);
    const merged = new Map<string, Definition>();
    for (const layer of layers.toReversed())
      for (const [name, definition] of layer)
        if (!merged.has(name) || replacesOthers(definition)) merged.set(name, definition);
    return (this.#merged = merged);
  }

  /** Creates an empty set whose templates can use the built-in functions and `functions`. */
  static of(functions: FunctionTable, options: TemplateOptions = {}): TemplateSet {
    return new TemplateSet(new Map([...BUILTINS, ...functions]), new Map(), options.missingKey ?? 'zero');
  }

  /** Names of all definitions in the order of their first appearance. */
  get names(): readonly string[] {
    return [...this.#definitions.keys()];
  }

  has(name: string): boolean {
    return this.get(name) !== undefined;
  }

  /**
   * Returns a set that also contains the definitions of this text. They replace definitions with the same name
   * unless they are empty. Throws `AppError` (invalid) with name and line.
   */
  add(name: string, text: string): TemplateSet {
    return this.compile(name, text).set;
  }

  /**
   * Returns a set that also contains these templates, which replace others with the same name. Each text must be
   * valid, because it is only parsed when it is used for the first time. This saves a fifth of the start.
   */
  addUnparsed(unit: string, templates: Iterable<readonly [name: string, text: string]>): TemplateSet {
    const definitions = new Map<string, Definition>();
    const hasFunction = (name: string): boolean => this.#functions.has(name);
    for (const [name, text] of templates)
      definitions.set(name, new UnparsedDefinition(name, { name: unit, text }, hasFunction));
    return new TemplateSet(this.#functions, definitions, this.#missingKey, this);
  }

  /**
   * Compiles a single text, such as a field of a receiver. Its definitions are visible only in this text. In the
   * mode `html`, values are escaped for their context in the page. Returns the same template for the same text.
   */
  compile(name: string, text: string, mode: 'text' | 'html' = 'text'): Template {
    const key = `${mode} ${name}\0${text}`;
    const known = this.#compiled.get(key);
    if (known !== undefined) return known;
    const template = this.#compile(name, text, mode);
    if (this.#compiled.size >= COMPILED_MAX || this.#compiledLength + key.length > COMPILED_LENGTH_MAX) {
      this.#compiled.clear();
      this.#compiledLength = 0;
    }
    this.#compiledLength += key.length;
    this.#compiled.set(key, template);
    return template;
  }

  #compile(name: string, text: string, mode: 'text' | 'html'): Template {
    const { main, definitions } = parseUnit(name, text, (candidate) => this.#functions.has(candidate));
    if (definitions.size === 0) return new Template(main, this, this, mode);
    const set = new TemplateSet(this.#functions, definitions, this.#missingKey, this);
    return new Template(main, set, this, mode);
  }

  get(name: string): Definition | undefined {
    const own = this.#own.get(name);
    if (this.#parent === undefined || (own !== undefined && replacesOthers(own))) return own;
    return this.#parent.#definitions.get(name) ?? own;
  }

  /** Throws the same errors as `Template.execute`. */
  execute(definition: Definition, data: Value, options: ExecuteOptions, run: Run): string {
    const { loaded, budget, definitions } = run;
    return execute(definition, data, {
      budget,
      now: options.now,
      render: (source, dot) => loaded.#renderFor(source, dot, options, budget),
      functions: this.#functions,
      overrides: options.functions,
      lookup: (name) => definitions?.get(name) ?? this.get(name),
      missingKey: this.#missingKey,
    });
  }

  // Renders plain text for a function, at the expense of the template that calls it.
  #renderFor(
    source: Parameters<CallContext['render']>[0],
    dot: Value,
    options: ExecuteOptions,
    budget: Budget,
  ): string {
    const run = { loaded: this, budget };
    budget.spend(STEPS_PER_EXECUTION);
    if ('name' in source) return this.execute(this.#find(source.name), dot, options, run);
    budget.spend(source.text.length * STEPS_PER_PARSED_UNIT);
    const { main, set } = this.#compile('', source.text, 'text');
    return set.execute(main, dot, options, run);
  }

  #find(name: string): Definition {
    const definition = this.get(name);
    if (definition === undefined) throw new AppError('not-found', `template ${goQuote(name)} not defined`);
    return definition;
  }
}

/** An empty definition replaces no other. The answer is kept, because it is needed for each call of a template. */
const emptiness = new WeakMap<Definition, boolean>();

function replacesOthers(definition: Definition): boolean {
  if (definition instanceof UnparsedDefinition) return true;
  let isEmpty = emptiness.get(definition);
  if (isEmpty === undefined) emptiness.set(definition, (isEmpty = isEmptyBody(definition.body)));
  return !isEmpty;
}

class UnparsedDefinition implements Definition {
  readonly name: string;
  readonly unit: Unit;
  readonly #hasFunction: (name: string) => boolean;
  #body: Definition['body'] | undefined;

  constructor(name: string, unit: Unit, hasFunction: (name: string) => boolean) {
    this.name = name;
    this.unit = unit;
    this.#hasFunction = hasFunction;
  }

  get body(): Definition['body'] {
    return (this.#body ??= parseUnit(this.unit.name, this.unit.text, this.#hasFunction).main.body);
  }
}

interface Run {
  /** The templates that functions can render. */
  readonly loaded: TemplateSet;
  readonly budget: Budget;
  /** Replace definitions of the set with the same name. */
  readonly definitions?: ReadonlyMap<string, Definition>;
}

export class Template {
  readonly main: Definition;
  /** All definitions that the text can call, including its own. */
  readonly set: TemplateSet;
  readonly #loaded: TemplateSet;
  readonly #mode: 'text' | 'html';
  #html: HtmlTemplate | undefined;

  constructor(main: Definition, set: TemplateSet, loaded: TemplateSet, mode: 'text' | 'html') {
    this.main = main;
    this.set = set;
    this.#loaded = loaded;
    this.#mode = mode;
  }

  /**
   * Throws `AppError` with one of these codes:
   *
   * - `invalid`: the data or a call was not suitable, or an HTML template cannot be escaped. The message and the
   *   facts contain the position.
   * - `limit`: see `TemplateLimits` and `TemplateBudget`.
   * - any code of an error that a function threw.
   */
  execute(data: Value, options: ExecuteOptions): string {
    return withBudget(options, (budget) => {
      const loaded = this.#loaded;
      if (this.#mode === 'text') return this.set.execute(this.main, data, options, { loaded, budget });
      this.#html ??= escapeTemplate(this.main, (name) => this.set.get(name), budget);
      const { main, definitions } = this.#html;
      return this.set.execute(main, data, options, { loaded, budget, definitions });
    });
  }
}

/** Runs one execution, and charges the shared budget whether it succeeds or not. */
function withBudget({ budget: shared, limits }: ExecuteOptions, run: (budget: Budget) => string): string {
  if (shared?.isSpent === true) throw BUDGET_SPENT;
  const budget = new Budget({ ...DEFAULT_LIMITS, ...limits }, shared);
  const onRead = (): void => budget.spend(STEPS_PER_PATTERN_UNIT);
  let length = 0;
  try {
    budget.addSteps(STEPS_PER_EXECUTION);
    const text = sharePatternBudget(() => run(budget), { compileCost: 10 * MAX_COMPILE_COST, onRead });
    if (shared !== undefined && text.length > shared.text) throw BUDGET_SPENT;
    length = text.length;
    return text;
  } finally {
    budget.settle(length);
  }
}

/** Parses a single template. Throws `AppError` (invalid) with name and line. */
export function parseTemplate(
  name: string,
  text: string,
  functions: FunctionTable,
  options: TemplateOptions = {},
): Template {
  return TemplateSet.of(functions, options).compile(name, text);
}
