/**
 * Templates as people write them, with the mistakes that they make: arguments mostly have the kind that a function
 * wants, variables mostly exist, and blocks end.
 */
import type { Maker } from '../maker.ts';

type Kind = 'string' | 'int' | 'float' | 'bool' | 'list' | 'strings' | 'map' | 'time' | 'duration' | 'any';

const KINDS: readonly Kind[] = [
  'string',
  'int',
  'float',
  'bool',
  'list',
  'strings',
  'map',
  'time',
  'duration',
  'any',
];

/** Fields of the data `values`, by kind. */
const FIELDS: Readonly<Record<Kind, readonly string[]>> = {
  string: ['.text', '.empty', '.markup', '.unicode', '.odd', '.number', '.map.a', '.texts.k', '.labels.job'],
  int: ['.int', '.negative', '.zero', '.large', '.map.b'],
  float: ['.float', '.half', '.whole', '.huge', '.tiny', '.nan', '.infinite', '.numbers.A'],
  bool: ['.yes', '.no'],
  list: ['.list', '.ints', '.none'],
  strings: ['.strings', '.labels.Names', '.labels.Values', '.labels.SortedPairs.Names'],
  map: ['.map', '.texts', '.numbers', '.labels', '.map.nested'],
  time: ['.time', '.zoned', '.never'],
  duration: ['.short', '.long'],
  any: ['.nothing', '.missing', '.complex', '.map.nested.d', '.labels.none', '.texts.none', '.'],
};

const NOTIFICATION: Readonly<Partial<Record<Kind, readonly string[]>>> = {
  string: [
    '.Status',
    '.Receiver',
    '.ExternalURL',
    '.GroupLabels.alertname',
    '(index .Alerts 0).Annotations.summary',
  ],
  list: ['.Alerts', '.Alerts.Firing', '.Alerts.Resolved', '.CommonLabels.SortedPairs'],
  strings: [
    '.CommonLabels.Names',
    '.CommonLabels.Values',
    '(.CommonLabels.Remove .GroupLabels.Names).Values',
  ],
  map: ['.CommonLabels', '.GroupLabels', '.CommonAnnotations', '(index .Alerts 1).Labels'],
  time: ['(index .Alerts 0).StartsAt', '(index .Alerts 0).EndsAt', '(index .Alerts 2).EndsAt'],
  any: [
    '(index .Alerts 0)',
    '(index .CommonLabels.SortedPairs 0)',
    '.Nope',
    '.Alerts.Nope',
    '.CommonLabels.none',
    '.',
    '.Status.x',
  ],
};

const LITERALS: Readonly<Record<Kind, readonly string[]>> = {
  string: [
    '""',
    '"a"',
    '"two words"',
    '`raw "x"`',
    '"é\\n\\t\\"\\x41\\101\\u00e9\\U0001F600"',
    '"<b>&amp;</b>"',
    '`a\nb`',
    '"javascript:alert(1)"',
    '"a b%20c/?x=1&y=+"',
  ],
  int: ['0', '1', '2', '-3', '0x1F', '0b101', '0o17', '017', '1_000', "'a'", "'\\n'", "'世'", '+5', '1e2'],
  float: ['0.0', '1.5', '-2.25', '1e3', '1e21', '.5', '1.', '0x1p-2', '1e-7', '123456789.0', '1_0.5', '9.95'],
  bool: ['true', 'false'],
  list: ['(list 1 "b" 2.5 nil)', '(list)', '(list (list 1) (dict "a" 1))'],
  strings: ['(stringSlice "x" "y")', '(stringSlice)'],
  map: ['(dict "a" 1 "b" "x")', '(dict)', '(dict "k" nil "é" (list 1.5))'],
  time: ['(mustToDate "2006-01-02 15:04:05" "2026-07-08 09:10:11")'],
  duration: ['(.time.Sub .zoned)'],
  any: [
    'nil',
    '1i',
    '(1.5)',
    '2-3i',
    '99999999999999999999',
    '18446744073709551615',
    "'ab'",
    '0x',
    '08',
    '1__0',
    '.',
  ],
};

const TEXT_VERBS = 'vvvsqxXT';
const VERBS = `${TEXT_VERBS}ddtfFgGeEbcoOUzw%é!`;
const PLAIN_KINDS: readonly Kind[] = ['string', 'int', 'float', 'bool', 'strings', 'duration'];
const LAYOUTS: readonly string[] = [
  '2006-01-02T15:04:05Z07:00',
  'Mon Jan _2 15:04:05 2006',
  'Monday, 02-Jan-06 15:04:05 MST',
  '3:04PM 3:4:5 pm 002 __2 January 1 2 06',
  '15:04:05.000 .999 ,000000 .999999999 .0 05.00x 5.9',
  '-0700 -07:00 -07 Z0700 Z07 -070000 -07:00:00 Z070000 Z07:00:00 +07',
  'Janet Monk 20060102 010203 _2006 Jan.2 Decem 12 PMs 99 00 000 0 .00',
  '',
];
const PATTERNS: readonly string[] = [
  '^(.*):\\\\d+$',
  '[a-z]+',
  '(?i)HELLO',
  '(?P<first>\\\\w)(o)',
  '\\\\s+',
  'x*',
  '(',
  '[^a-z ]',
  '(a|b)*',
  '\\\\bfoo\\\\b',
  '.',
  '$',
  '(?s).+',
  '\\\\pL',
  'a{2,1}',
  '*',
];
const REPLACEMENTS: readonly string[] = [
  '$1',
  '${1}x',
  '$1x',
  '<$0>',
  '$$',
  '${first}',
  '',
  '-',
  '${',
  '$',
  '$first_',
  '\\\\1',
];

interface Variable {
  readonly name: string;
  readonly kind: Kind;
}

/** What may stand around a value in a page. */
const SURROUNDINGS: readonly (readonly [before: string, after: string])[] = [
  ['<p>', '</p>\n'],
  ['<a href="', '">x</a>'],
  ["<a href='", "'>x</a>"],
  ['<a href=', '>x</a>'],
  ['<a href="http://x/', '">x</a>'],
  ['<a href="/x?q=', '&amp;r=1">x</a>'],
  ['<a href="/x#', '">x</a>'],
  ['<a href="mailto:', '">x</a>'],
  ['<img src=" ', '" alt="">'],
  ['<img srcset="', ' 2x">'],
  ['<td title="', '">'],
  ["<td title='a ", " b' class=c>"],
  ['<td title=', ' class=c>'],
  ['<td ', '>'],
  ['<td ', '="x">'],
  ['<td data-x="', '" data-url="/a">'],
  ['<td data-url="', '">'],
  ['<td style="color: ', '; width: 1px">'],
  ['<td bgcolor="', '" width="100%">'],
  ['<td onclick="f(', ')">'],
  ['<title>', '</title>'],
  ['<textarea>', '</textarea>'],
  ['<style>p { color: ', ' }</style>'],
  ['<script>var x = ', ';</script>'],
  ['<script>var x = "', '";</script>'],
  ["<script>var x = '", "';\n</script>"],
  ['<script type="application/ld+json">{"a": ', '}</script>'],
  ['<!-- ', ' -->'],
  ['<!DOCTYPE html><html><body>', '</body></html>'],
  ['<', '>'],
  ['< ', ' & "'],
  ['&lt;', '&'],
  ['</', '>'],
  ['<br/>', '<hr />'],
];

export class TemplateMaker {
  readonly #maker: Maker;
  readonly #isHtml: boolean;
  readonly #isNotification: boolean;
  #variables: Variable[] = [];
  #definitions = 0;

  constructor(maker: Maker, data: string, mode: 'text' | 'html') {
    this.#maker = maker;
    this.#isHtml = mode === 'html';
    this.#isNotification = data === 'notification';
  }

  text(): string {
    const definitions = this.#maker.times(2, () => {
      const outer = this.#variables;
      this.#variables = [];
      const body = this.#statements(2);
      this.#variables = outer;
      return `{{define "t${this.#definitions++}"}}${body}{{end}}`;
    });
    return definitions.join('') + this.#statements(3);
  }

  #statements(depth: number): string {
    const scope = this.#variables.length;
    const text = this.#maker.times(4, () => this.#statement(depth)).join('');
    this.#variables.length = scope;
    return text;
  }

  #statement(depth: number): string {
    const { random } = this.#maker;
    if (this.#isHtml && this.#maker.chance(3)) {
      const [before, after] = this.#maker.pick(SURROUNDINGS);
      return before + this.#action(this.#pipeline(1)) + after;
    }
    switch (random.below(depth > 0 ? 14 : 7)) {
      case 0:
        return this.#maker.pick([
          ' ',
          '\n',
          'text',
          ' a \n ',
          '<b>',
          '}}',
          'é ',
          '{',
          '{{/* c */}}',
          '\t{{- /* c\n */ -}}\r\n',
        ]);
      case 1: {
        const name = `$${this.#maker.pick(['a', 'b', 'é', 'c1'])}`;
        const kind = this.#maker.pick(KINDS);
        const value = this.#bare(this.#value(kind, 2));
        const isKnown = this.#variables.some((variable) => variable.name === name);
        this.#variables.push({ name, kind });
        if (isKnown && this.#maker.chance(2)) return this.#action(`${name} = ${value}`);
        return this.#action(`${name} := ${value}`);
      }
      case 7:
      case 8:
        return this.#branch('if', depth);
      case 9:
        return this.#branch('with', depth);
      case 10:
      case 11:
        return this.#range(depth);
      case 12:
        return this.#definitions === 0
          ? this.#action(`template "none" ${this.#pipeline(1)}`)
          : this.#action(
              `template "t${random.below(this.#definitions)}" ${this.#maker.chance(5) ? '' : this.#pipeline(1)}`,
            );
      case 13: {
        const outer = this.#variables;
        const value = this.#pipeline(1);
        this.#variables = [];
        const block = `${this.#action(`block "b${random.below(1000)}" ${value}`)}${this.#statements(depth - 1)}{{end}}`;
        this.#variables = outer;
        return block;
      }
      default:
        return this.#action(this.#pipeline(3));
    }
  }

  #action(content: string): string {
    const left = this.#maker.pick(['{{', '{{', '{{ ', '{{- ', '{{-\n']);
    return left + content + this.#maker.pick(['}}', '}}', ' }}', ' -}}', '\n}}']);
  }

  #branch(kind: 'if' | 'with', depth: number): string {
    const scope = this.#variables.length;
    const declared = this.#maker.chance(4) ? '$w := ' : '';
    const condition = this.#pipeline(2);
    if (declared !== '') this.#variables.push({ name: '$w', kind: 'any' });
    let text = this.#action(`${kind} ${declared}${condition}`) + this.#statements(depth - 1);
    if (kind === 'if' && this.#maker.chance(4))
      text += this.#action(`else if ${this.#pipeline(2)}`) + this.#statements(depth - 1);
    if (this.#maker.chance(2)) text += this.#action('else') + this.#statements(depth - 1);
    this.#variables.length = scope;
    return `${text}${this.#action('end')}`;
  }

  #range(depth: number): string {
    const scope = this.#variables.length;
    const over = this.#value(this.#maker.pick(['list', 'list', 'strings', 'map', 'any']), 1);
    const declared = this.#maker.pick([[], [], ['$e'], ['$i', '$e'], ['$i', '$e']]);
    this.#variables.push(...declared.map((name) => ({ name, kind: 'any' as const })));
    const head = declared.length === 0 ? over : `${declared.join(this.#maker.pick([', ', ',']))} := ${over}`;
    const body = `${this.#statements(depth - 1)}${this.#jump()}${this.#statements(depth - 1)}`;
    this.#variables.length = scope;
    const otherwise = this.#maker.chance(3) ? `{{else}}${this.#statements(depth - 1)}` : '';
    return `${this.#action(`range ${head}`)}${body}${otherwise}${this.#action('end')}`;
  }

  #jump(): string {
    const jump = this.#maker.pick(['', '', '', '{{break}}', '{{ continue }}']);
    return jump === '' ? '' : `{{if ${this.#value('bool', 1)}}}${jump}{{end}}`;
  }

  #pipeline(depth: number): string {
    const kind = this.#maker.pick(KINDS);
    const first = this.#bare(this.#value(kind, depth));
    if (!this.#maker.chance(3)) return first;
    const stage = this.#maker.pick([
      'len',
      'print',
      'println',
      `printf ${this.#format(1, TEXT_VERBS)}`,
      'html',
      'js',
      'urlquery',
      'toUpper',
      'toLower',
      'firstUpper',
      'trimSpace',
      'toJson',
      'not',
      `eq ${this.#value(kind, 1)}`,
      `index ${this.#value('map', 0)}`,
      `join ${this.#value('string', 0)}`,
      `date ${this.#layout()}`,
      `reReplaceAll ${this.#pattern()} ${JSON.stringify(this.#maker.pick(REPLACEMENTS)).replaceAll('\\\\\\\\', '\\\\')}`,
      'safeHtml',
      'and 1',
      'or 0',
      '.Nope',
    ]);
    return `${first}${this.#maker.pick([' | ', '|'])}${stage}`;
  }

  // Without the parentheses around the whole, as actions have it.
  #bare(value: string): string {
    return /^\([^()]*\)$/.test(value) && !this.#maker.chance(4) ? value.slice(1, -1) : value;
  }

  #value(wanted: Kind, depth: number): string {
    const kind = this.#maker.chance(25) ? this.#maker.pick(KINDS) : wanted;
    const variables = this.#variables.filter((variable) => variable.kind === kind);
    if (variables.length > 0 && this.#maker.chance(4)) return this.#maker.pick(variables).name;
    if (depth > 0 && this.#maker.chance(2)) return `(${this.#call(kind, depth - 1)})`;
    if (this.#maker.chance(3)) return this.#maker.pick(LITERALS[kind]);
    const fields = (this.#isNotification ? NOTIFICATION[kind] : undefined) ?? FIELDS[kind];
    const field = this.#maker.pick(fields);
    // Within `range` and `with` the dot is another.
    return field === '.' || field.startsWith('(') || this.#maker.chance(4) ? field : `$${field}`;
  }

  #call(kind: Kind, depth: number): string {
    const value = (of: Kind): string => this.#value(of, depth);
    const any = (): string => value(this.#maker.pick(KINDS));
    const many = (): string => this.#maker.times(3, any).join(' ');
    switch (kind) {
      case 'string':
        return this.#maker.pick<() => string>([
          () => `print ${many()}`,
          () => `println ${many()}`,
          () => this.#printf(depth),
          () => this.#printf(depth),
          () => this.#printf(depth),
          () => `html ${many()}`,
          () => `js ${many()}`,
          () => `urlquery ${many()}`,
          () =>
            `slice ${value('string')} ${this.#maker.pick(['0', '1', '1 2', '0 5', '2 1', '0 1 2', '99', '-1'])}`,
          () => `index ${value('strings')} ${value('int')}`,
          () => `toUpper ${value('string')}`,
          () => `toLower ${value('string')}`,
          () => `firstUpper ${value('string')}`,
          () => `trimSpace ${value('string')}`,
          () => `join ${value('string')} ${value('strings')}`,
          () => `reReplaceAll ${this.#pattern()} "${this.#maker.pick(REPLACEMENTS)}" ${value('string')}`,
          () => `urlUnescape ${value('string')}`,
          () => `toJson ${any()}`,
          () => `base64encode ${value('string')}`,
          () => `date ${this.#layout()} ${value('time')}`,
          () => `${value('time')}.Format ${this.#layout()}`,
          () => `safeHtml ${value('string')}`,
          () => `safeUrl ${value('string')}`,
        ])();
      case 'int':
        return this.#maker.pick([
          `len ${any()}`,
          `index ${value('string')} ${value('int')}`,
          `index ${value('list')} ${value('int')}`,
          `${value('time')}.${this.#maker.pick(['Unix', 'UnixMilli', 'UnixNano', 'Year', 'Day', 'Hour', 'YearDay', 'Month', 'Weekday', 'Nanosecond'])}`,
        ]);
      case 'float':
        return `${value('duration')}.${this.#maker.pick(['Hours', 'Minutes', 'Seconds', 'Milliseconds', 'String'])}`;
      case 'bool':
        return this.#maker.pick<() => string>([
          () => `${this.#comparison()} ${value(this.#maker.pick(KINDS))} ${any()}`,
          () => {
            const same = this.#maker.pick(KINDS);
            return `${this.#comparison()} ${value(same)} ${value(same)}${this.#maker.chance(6) ? ` ${value(same)}` : ''}`;
          },
          () => `not ${any()}`,
          () => `and ${any()} ${many()}`,
          () => `or ${any()} ${many()}`,
          () => `match ${this.#pattern()} ${value('string')}`,
          () => `${value('time')}.${this.#maker.pick(['Before', 'After', 'Equal'])} ${value('time')}`,
        ])();
      case 'list':
        return this.#maker.pick([
          `list ${many()}`,
          `append ${value('list')} ${many()}`,
          `slice ${value('list')} ${value('int')}`,
          `slice ${value('strings')} 0 1`,
        ]);
      case 'strings':
        return this.#maker.pick([
          `stringSlice ${value('string')} ${value('string')}`,
          `${value('map')}.Names`,
        ]);
      case 'map':
        return this.#maker.pick([
          `dict ${value('string')} ${any()}`,
          `${value('map')}.Remove ${value('strings')}`,
          `index ${value('map')} ${value('string')}`,
        ]);
      case 'time':
        return this.#maker.pick([
          `tz "${this.#maker.pick(['Europe/Berlin', 'UTC', 'America/New_York', 'Asia/Kolkata', 'Nope/Zone', '', 'Local'])}" ${value('time')}`,
          `${value('time')}.Add ${value('duration')}`,
          `${value('time')}.AddDate ${value('int')} ${value('int')} ${value('int')}`,
          `${value('time')}.UTC`,
          `${value('time')}.Truncate ${value('duration')}`,
          `mustToDate ${this.#layout()} ${value('string')}`,
        ]);
      case 'duration':
        return this.#maker.pick([
          `${value('time')}.Sub ${value('time')}`,
          `${value('duration')}.${this.#maker.pick(['Round', 'Truncate'])} ${value('duration')}`,
          `${value('duration')}.Abs`,
        ]);
      case 'any':
        return this.#maker.pick([
          `index ${any()} ${any()}`,
          `call ${any()} ${many()}`,
          `and ${many()}`,
          any(),
        ]);
    }
  }

  #comparison(): string {
    return this.#maker.pick(['eq', 'eq', 'ne', 'lt', 'le', 'gt', 'ge']);
  }

  #layout(): string {
    return JSON.stringify(this.#maker.pick(LAYOUTS));
  }

  #pattern(): string {
    return `"${this.#maker.pick(PATTERNS)}"`;
  }

  #printf(depth: number): string {
    const count = this.#maker.random.below(4);
    // Other verbs would show the insides of a time.
    const isPlain = this.#maker.chance(2);
    const args = Array.from({ length: this.#maker.chance(8) ? 2 : count }, () =>
      this.#value(this.#maker.pick(isPlain ? PLAIN_KINDS : KINDS), depth),
    );
    return `printf ${this.#format(count, isPlain ? VERBS : TEXT_VERBS)} ${args.join(' ')}`;
  }

  #format(count: number, verbs: string): string {
    const parts = Array.from({ length: count }, () => this.#directive(verbs));
    return JSON.stringify(parts.join(this.#maker.pick([' ', '|', '', 'é'])));
  }

  #directive(verbs: string): string {
    const maker = this.#maker;
    const flags = maker.chance(2) ? '' : maker.times(2, () => maker.pick(['+', '-', '#', '0', ' '])).join('');
    const width = maker.pick(['', '', '', '1', '6', '12', '*']);
    const precision = maker.pick(['', '', '', '.', '.0', '.1', '.3', '.8', '.*']);
    const index = maker.chance(10) ? maker.pick(['[1]', '[2]', '[9]', '[x]', '[', '[]', '[0]']) : '';
    return `%${flags}${width}${precision}${index}${verbs[maker.random.below(verbs.length)] ?? 'v'}`;
  }
}
