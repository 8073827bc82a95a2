/** Our templates beside Go's own: the same text, or the same error at the same place. */
import { AppError } from '@tocsin/kernel';
import {
  ALERTMANAGER_FUNCTIONS,
  PROMETHEUS_FUNCTIONS,
  TemplateSet,
  type FunctionTable,
  type Value,
} from '@tocsin/templates';
import { wellFormed, type Maker } from '../maker.ts';
import { Finding, type FuzzTarget, type Outcome } from '../target.ts';
import { DATA, decode } from './data.ts';
import { TOO_SLOW, type GoProcess, type TemplateCase, type Verdict } from './go-process.ts';
import { TemplateMaker } from './template-maker.ts';

const title = PROMETHEUS_FUNCTIONS.get('title');
const FUNCTIONS: FunctionTable = new Map([
  ...ALERTMANAGER_FUNCTIONS,
  // Under a name of its own: Alertmanager's `title` needs more than the standard library.
  ...(title === undefined ? [] : [['firstUpper', title] as const]),
]);
export const VALUES: ReadonlyMap<string, Value> = new Map(
  Object.entries(DATA).map(([name, value]) => [name, decode(value)]),
);

/** Throws whatever is no AppError. */
export function renderHere({ mode, template, data }: TemplateCase): Verdict {
  try {
    const compiled = TemplateSet.of(FUNCTIONS).compile('main', template, mode);
    return { output: compiled.execute(VALUES.get(data), { now: 0 }) };
  } catch (error) {
    if (error instanceof AppError && error.code !== 'internal') return { error: error.message };
    throw error;
  }
}

/** Places in messages where Go 1.19 says less than later versions, or more than anybody needs. */
const WORDING: readonly (readonly [from: RegExp, to: string])[] = [
  [/(incompatible types for comparison).*/s, '$1'],
  [/non-function .*? ?of type/s, 'non-function of type'],
  [/unexpected "\)" in .*/, 'unexpected right paren'],
  [/(unexpected right paren) in action started at .*/, '$1'],
  [/(parsing time .*: cannot parse ).*/s, '$1'],
  // Unicode grows: what was no letter once may be printed now.
  [/(unrecognized character in action).*/s, '$1'],
  // Lists of names have a type of their own since 0.34.
  [/\btemplate\.Strings\b/g, '[]string'],
  // Our limit is lower.
  [/(maximum template depth).*/s, '$1'],
  // Pages that can't be escaped: in other words, and ours tell the place.
  [/^(html\/template:).*/s, '$1'],
];

const worded = (message: string): string =>
  WORDING.reduce((text, [from, to]) => text.replace(from, to), message);

/** What Go 1.19 refuses, and later versions or we do not. */
const REFUSED_BY_GO =
  /no such template|range can't iterate over (?:-?\d[\w.µ]*|[A-Z]\w*)$|cannot index slice\/array with type interface|re-entry|range loop break/;
/** Where Go prints the inner fields of a time, or a date beyond its calendar. */
const OWN = /%!?.\(time\.Time=|AddDate: number is too large/i;

function isSameError(go: string, ours: string): boolean {
  // Go only knows the type of the list that an element is in.
  const vague = / in type interface \{\}$/;
  if (vague.test(go)) return go.replace(vague, '') === ours.replace(/ in type .*$/, '');
  return worded(go) === worded(ours);
}

/** Whether both verdicts are the same to people, newer versions of Go considered. */
export function agree(go: Verdict, ours: Verdict): boolean {
  if (go === TOO_SLOW || OWN.test('error' in ours ? ours.error : ours.output)) return true;
  if ('error' in go)
    return REFUSED_BY_GO.test(go.error) || ('error' in ours && isSameError(go.error, ours.error));
  if ('error' in ours) return false;
  // Later versions fill an attribute without quotes that would be empty.
  return ours.output.replaceAll('=ZgotmplZ', '=') === go.output.replaceAll('=ZgotmplZ', '=');
}

export class GoTarget implements FuzzTarget {
  readonly name = 'templates beside Go';
  readonly #go: GoProcess;

  constructor(go: GoProcess) {
    this.#go = go;
  }

  async run(maker: Maker): Promise<Outcome> {
    const mode = maker.pick(['text', 'text', 'html'] as const);
    const data = maker.pick(['values', 'notification']);
    const template = wellFormed(maker.damaged(new TemplateMaker(maker, data, mode).text(), 20));
    const one = { mode, data, template };
    if (await this.#differs(one)) await this.#report(await this.#shortened(one));
    return 'output' in renderHere(one) ? 'accepted' : 'refused';
  }

  async #differs(one: TemplateCase): Promise<boolean> {
    return !agree(await this.#go.render(one), renderHere(one));
  }

  // Takes away pieces, large ones first, as long as the verdicts differ.
  async #shortened(one: TemplateCase): Promise<TemplateCase> {
    let { template } = one;
    for (let size = template.length; size >= 1; size = Math.floor(size / 2)) {
      for (let at = 0; at < template.length;) {
        const shorter = template.slice(0, at) + template.slice(at + size);
        if (await this.#differs({ ...one, template: shorter })) template = shorter;
        else at += size;
      }
    }
    return { ...one, template };
  }

  async #report(one: TemplateCase): Promise<never> {
    const [go, ours] = [await this.#go.render(one), renderHere(one)];
    throw new Finding(`Go: ${JSON.stringify(go)}\nours: ${JSON.stringify(ours)}`, one);
  }
}
