/**
 * Prepares a template for an HTML page or e-mail, in which every value is escaped for its context. The text around
 * an action determines that context, so the tree is analysed once, and each action gets its escaper. A definition
 * that is called in several contexts is copied for each of them.
 */
import { AppError, orAppError } from '@tocsin/kernel';
import type { ActionNode, BranchNode, CommandNode, Definition, Statement, TemplateNode } from './ast.ts';
import { beforeAction, contextKey, joinContexts, readText, TEXT, type Context } from './html-context.ts';
import { escaperFor, replaces, type Predefined } from './html-escapers.ts';
import type { Budget } from './limits.ts';
import { placeOf } from './parser.ts';

const STEPS_PER_STATEMENT = 10;

export interface HtmlTemplate {
  readonly main: Definition;
  /** Definitions by the names under which the prepared templates call them. */
  readonly definitions: ReadonlyMap<string, Definition>;
}

/** Throws `AppError` with `invalid` if the context of a value depends on the data, or with `limit`. */
export function escapeTemplate(
  main: Definition,
  lookup: (name: string) => Definition | undefined,
  budget: Budget,
): HtmlTemplate {
  const escaper = new Escaper(lookup, budget);
  const { definition, end } = escaper.definition(main, TEXT);
  if (end !== undefined && end.place !== 'text')
    throw AppError.invalid(`html/template:${main.unit.name}: ends in a non-text context: ${end.place}`);
  return { main: definition, definitions: escaper.definitions };
}

/** Undefined after a `break` or `continue`, since the following text is never reached. */
type End = Context | undefined;

class Escaper {
  readonly definitions = new Map<string, Definition>();
  readonly #lookup: (name: string) => Definition | undefined;
  /**
   * The contexts in which definitions end, by name and start context. While a definition is analysed, we assume
   * that it ends in the context in which it started.
   */
  readonly #ends = new Map<string, End>();
  readonly #open = new Set<string>();
  readonly #recursive = new Set<string>();
  readonly #budget: Budget;
  #unit: Definition['unit'] = { name: '', text: '' };
  /** The contexts at `break` and `continue` in the innermost `range`. */
  #jumps: Context[] = [];

  constructor(lookup: (name: string) => Definition | undefined, budget: Budget) {
    this.#lookup = lookup;
    this.#budget = budget;
  }

  definition(definition: Definition, start: Context): { readonly definition: Definition; readonly end: End } {
    const [unit, jumps] = [this.#unit, this.#jumps];
    this.#unit = definition.unit;
    const { body, end } = this.#list(definition.body, start);
    [this.#unit, this.#jumps] = [unit, jumps];
    return { definition: { ...definition, body }, end };
  }

  #list(
    statements: readonly Statement[],
    start: End,
  ): { readonly body: readonly Statement[]; readonly end: End } {
    let end = start;
    const body: Statement[] = [];
    if (++this.#budget.depth > this.#budget.limits.maxDepth)
      throw new AppError('limit', 'exceeded maximum template depth');
    for (const statement of statements) {
      this.#budget.spend(STEPS_PER_STATEMENT);
      // Statements that are never reached are dropped.
      if (end === undefined) break;
      const next = this.#statement(statement, end);
      body.push(next.statement);
      end = next.end;
    }
    this.#budget.depth--;
    return { body, end };
  }

  #statement(node: Statement, context: Context): { readonly statement: Statement; readonly end: End } {
    switch (node.kind) {
      case 'text': {
        this.#budget.spend(1 + (node.text.length >> 2));
        const read = orAppError(() => readText(context, node.text));
        if (read instanceof AppError) return this.#fail(node, read.message);
        return { statement: { ...node, text: read.text }, end: read.context };
      }
      case 'action':
        return node.pipe.declared.length > 0
          ? { statement: node, end: context }
          : this.#action(node, beforeAction(context));
      case 'if':
      case 'with':
      case 'range':
        return this.#branch(node, context);
      case 'template':
        return this.#call(node, context);
      case 'break':
      case 'continue':
        this.#jumps.push(context);
        return { statement: node, end: undefined };
    }
  }

  #action(node: ActionNode, context: Context): { readonly statement: Statement; readonly end: End } {
    const names = node.pipe.commands.map(predefinedIn);
    const last = names.pop();
    const isUnquoted = context.place === 'value' && context.quote === '' && context.attribute === 'plain';
    const misplaced =
      names.find((name) => name !== undefined) ?? (isUnquoted && last === 'html' ? last : undefined);
    if (misplaced !== undefined) this.#fail(node, `predefined escaper "${misplaced}" disallowed in template`);
    if (last === undefined)
      return { statement: { ...node, escape: escaperFor(context, last) }, end: context };
    const isReplacing = replaces(context, last);
    const commands = splitArguments(node.pipe.commands);
    const pipe = { ...node.pipe, commands: isReplacing ? commands.slice(0, -1) : commands };
    const escape = escaperFor(context, isReplacing ? last : undefined);
    return { statement: { ...node, pipe, escape }, end: context };
  }

  #branch(node: BranchNode, context: Context): { readonly statement: Statement; readonly end: End } {
    const outer = this.#jumps;
    if (node.kind === 'range') this.#jumps = [];
    const first = this.#list(node.body, context);
    let end = first.end;
    if (node.kind === 'range') {
      for (const jump of this.#jumps) end = this.#join(node, end, jump);
      this.#jumps = [];
      // The second iteration starts in the context in which the first one ended.
      if (end !== undefined && contextKey(end) !== contextKey(context))
        end = this.#join(node, end, this.#list(node.body, end).end);
      this.#jumps = outer;
    }
    const elseBranch = this.#list(node.elseBody ?? [], context);
    const statement: BranchNode = {
      ...node,
      body: first.body,
      elseBody: node.elseBody === undefined ? undefined : elseBranch.body,
    };
    return { statement, end: this.#join(node, end, elseBranch.end) };
  }

  #join(node: BranchNode, a: End, b: End): End {
    if (a === undefined || b === undefined) return a ?? b;
    return (
      joinContexts(a, b) ??
      this.#fail(node, `{{${node.kind}}} branches end in different contexts: ${a.place}, ${b.place}`)
    );
  }

  #call(node: TemplateNode, context: Context): { readonly statement: Statement; readonly end: End } {
    const target = this.#lookup(node.name);
    // An undefined template fails only when it is called.
    if (target === undefined) return { statement: node, end: context };
    const key = contextKey(context);
    const name = key === contextKey(TEXT) ? node.name : `${node.name} (${key})`;
    const statement = { ...node, name };
    if (this.#open.has(name)) this.#recursive.add(name);
    if (this.#ends.has(name)) return { statement, end: this.#ends.get(name) };
    this.#ends.set(name, context);
    this.#open.add(name);
    const { definition, end } = this.definition(target, context);
    this.#open.delete(name);
    this.#ends.set(name, end);
    if (this.#recursive.has(name) && (end === undefined || contextKey(end) !== key))
      this.#fail(
        node,
        `template "${node.name}" calls itself and ends in a different context than it started`,
      );
    this.definitions.set(name, definition);
    return { statement, end };
  }

  #fail(node: Statement, message: string): never {
    const { name, text } = this.#unit;
    const { line, column } = placeOf(text, node.pos);
    throw new AppError('invalid', `html/template:${name}:${line}:${column}: ${message}`, {
      facts: { template: name, line, column },
    });
  }
}

function predefinedIn({ args: [first] }: CommandNode): Predefined | undefined {
  if (first?.kind !== 'identifier') return undefined;
  return first.name === 'html' || first.name === 'urlquery' ? first.name : undefined;
}

/** Rewrites `html a b` as `print a b | html`, so that the last command can be removed. */
function splitArguments(commands: readonly CommandNode[]): readonly CommandNode[] {
  const [only, second] = commands;
  const [name, ...args] = only?.args ?? [];
  if (only === undefined || name === undefined || second !== undefined || args.length === 0) return commands;
  const print = { kind: 'identifier', pos: only.pos, name: 'print' } as const;
  return [
    { ...only, args: [print, ...args] },
    { ...only, args: [name] },
  ];
}
