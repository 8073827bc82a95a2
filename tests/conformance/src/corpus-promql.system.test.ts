/**
 * Damages the expressions of the corpus in many ways, and compares our verdict on each copy with that of the installed
 * promtool. `DAMAGED=100000 SEED=text` tries other copies.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { seededRandom } from '@tocsin/kernel';
import { readYaml } from '@tocsin/runtime';
import { promqlError } from '@tocsin/scheduler-evaluation';
import type { DocNode } from '@tocsin/settings';
import { expect, it } from 'vitest';
import { corpusDir, readIndex, type KnownDifference } from './corpus.ts';

const random = seededRandom(process.env['SEED'] ?? 'promql');
const pick = <T>(items: readonly T[]): T => items[random.below(items.length)] as T;

const TOKEN = /"(?:[^"\\]|\\.)*"|'[^']*'|[\w:.]+|[=!<>~]+|\S/g;
const DURATION = /(?<=\[|offset )\w+/g;
const STRING = /"(?:[^"\\]|\\.)*"/g;
const FUNCTION = /\w+(?=\s*\()/g;
const OPERATOR = /[=!<>]=|[-+*/<>]|\b(?:and|or|unless)\b/g;
const OPERAND_END = /[)\]}]|\w(?= )/g;
const NUMBER = /(?<![\w.])\d+(?:\.\d+)?(?![\w.])/g;

/** Replaces one of the matches. In the replacements, `$&` is the match, and `|` separates the choices. */
const replacing =
  (pattern: RegExp, choices: string | readonly string[]) =>
  (expr: string): string => {
    const matches = [...expr.matchAll(pattern)];
    if (matches.length === 0) return expr;
    const { 0: found, index } = pick(matches);
    const replacement = pick(typeof choices === 'string' ? choices.split('|') : choices);
    return (
      expr.slice(0, index) + replacement.replaceAll('$&', () => found) + expr.slice(index + found.length)
    );
  };

const DAMAGES: Readonly<Record<string, (expr: string) => string>> = {
  'lost character': replacing(/\S/g, ''),
  'stray character': replacing(
    /./g,
    Array.from('()[]{}"\'`,.:;=!~@#$%^&*-+_|\\0e \n\u00a0\u201cä', (each) => `${each}$&`),
  ),
  'lost token': replacing(TOKEN, ''),
  'doubled token': replacing(TOKEN, '$& $&'),
  'other token': replacing(TOKEN, 'up|1|"a"|sum|by|on|bool|offset|and|without|inf|rate|time()|{}|()|5m'),
  'lost space': replacing(/\s+/g, ''),
  'upper case': (expr) => {
    const word = pick(expr.match(/\b[a-z_]+\b/g) ?? ['']);
    return expr.replace(word, word.toUpperCase());
  },
  'cut off': (expr) => expr.slice(0, 1 + random.below(expr.length)),
  'lost range': replacing(/\[[^\]]*\]/g, ''),
  'lost name': replacing(/[\w:]+(?=\{)/g, ''),
  modifier: replacing(
    OPERAND_END,
    '$&[5m]|$&[5m:]|$&[1h:1m]|$&[:1m]|$& offset 5m|$& offset -1h|$& offset|$& offset 1m offset 2m|$& offset 1m [5m]|$& @ 100|$& @ end()|$& @ now()|$& @ inf|$& @ 1 @ 2|$& @ 1 offset 1d|$& by (job)|$& by job|$& without ()|$&{a="b"}',
  ),
  duration: replacing(
    DURATION,
    '0s|5|1.5h|5M|5min|1m1h|1h30m|5m5m|-5m|300y|1ms|5 m|$__interval|5m:0s|5m:1m:1s',
  ),
  number: replacing(
    NUMBER,
    '1.|.5|1.e3|1e|1e999|0x1F|0X1f|0x|08|1.2.3|1,5|5%|10k|1Gi|-Inf|nan|- 1|"1"|(1 > 2)|pi()',
  ),
  string: replacing(STRING, [
    ...String.raw`"" ".*" ".+" "(" "a)|(b" "[a" "*a" "a**" "a{2,1}" "a{1001}" "(?!a)" "(?i)a" "(?P<n>a)" "\\1"`.split(
      ' ',
    ),
    ...String.raw`"\." "\\." "\d" "\\d" "\\pL" "\\p{Nope}" "\x4" "\x41" "\u00e4" "\400" "\'" '\'' '\"' '"' 'ab' a 1`.split(
      ' ',
    ),
    '`\\d`',
    '"a\nb"',
  ]),
  matcher: replacing(
    /\{/g,
    '{__name__="a",|{__name__=~"a.*",__name__!="ab",|{a,|{,|{a=="b",|{a:b="c",|{1a="b",|{on="a",|{a="b" ',
  ),
  'match operator': replacing(/(?:=~|!~|!=|=)(?=")/g, '=|!=|=~|!~|==|~=|>'),
  function: replacing(
    FUNCTION,
    'rate|abs|sum|topk|count_values|quantile|scalar|vector|time|round|clamp|hour|absent|absent_over_time|label_join|label_replace|histogram_quantile|quantile_over_time|predict_linear|timestamp|summ',
  ),
  argument: replacing(/\(/g, '(1, |("a", |(up, |(,|(-|(+'),
  'last argument': replacing(/\)/g, ', 1)|, "a")|, up)|,)'),
  operator: replacing(
    OPERATOR,
    'and|or|unless|atan2|^|%|=|=~|<>|&&|==|$& bool|$& on (a)|$& on ()|$& ignoring (a) group_left|$& on (a) group_left (a)|$& on (a) group_right (b)|$& group_left (a)|$& on a|$& on (a) bool',
  ),
  wrapped: replacing(
    /^.*$/gs,
    '($&)[5m]|($&)[5m:]|-($&)|scalar($&) > 1|scalar($&) and up|rate(($&)[5m:])|($&) offset 5m|$& # a "note',
  ),
};

/** Each pattern matches `promtool: ERROR` or `tocsin: ERROR`, followed by the expression on the next line. */
const KNOWN_DIFFERENCES: readonly KnownDifference[] = [
  {
    when: /^promtool: .*(?:missing unit character in duration|unexpected duration|unexpected number .* in offset)/,
    why: "Debian's promtool is version 2. In version 3, numbers and durations can replace each other.",
  },
  {
    when: /^promtool: .*unexpected string .* in (?:grouping opts|label matching), expected (?:label|identifier)/,
    why: 'Since version 3, the names of labels and metrics can be quoted.',
  },
  {
    when: /^tocsin: .*error parsing regexp.*\n[^]*label_replace/,
    why: 'promtool does not check the pattern of label_replace, but every evaluation fails.',
  },
  {
    when: /^tocsin: .*unexpected "offset"\n(?:[^]*(?:[-+*/%^<>=(,]|\b(?:and|or|unless|atan2|bool|(?:on|ignoring|group_\w+) ?\([^)]*\))))?\s*offset\b/,
    why: 'The grammar does not allow a metric that is called offset.',
  },
  {
    when: /^tocsin: .*expected the range before offset.*\n[^]*@ end\(\)\s*\[/,
    why: 'Prometheus refuses a range after other modifiers, and overlooks it after this one.',
  },
];

function expressionsIn(node: DocNode): readonly string[] {
  if (node.kind === 'list') return node.items.flatMap(expressionsIn);
  if (node.kind !== 'map') return [];
  const expr = node.entries.find(({ key }) => key === 'expr')?.value;
  return expr?.kind === 'scalar' ? [expr.text] : node.entries.flatMap(({ value }) => expressionsIn(value));
}

/** Returns the error of each expression that promtool refuses, by its index. */
function askPromtool(expressions: readonly string[]): ReadonlyMap<number, string> {
  const folder = mkdtempSync(join(tmpdir(), 'tocsin-promql-'));
  const file = join(folder, 'rules.yml');
  const rules = expressions.map((expr, index) => ({ record: `r${index}`, expr }));
  writeFileSync(file, JSON.stringify({ groups: [{ name: 'g', rules }] }, undefined, 1));
  const { stderr } = spawnSync('promtool', ['check', 'rules', '--lint=none', file], {
    encoding: 'utf8',
    maxBuffer: 256 * 1024 * 1024,
    timeout: 200_000,
  });
  rmSync(folder, { recursive: true });
  return new Map(
    [...stderr.matchAll(/, "r(\d+)": (.*)/g)].map(([, index, error = '']) => [Number(index), error]),
  );
}

it.skipIf(!existsSync(corpusDir) || spawnSync('promtool', ['--version']).status !== 0)(
  'accepts the valid expressions of the corpus, and agrees with promtool on damaged copies',
  () => {
    const files = readIndex<{ readonly promtool: boolean }>(corpusDir, 'rules').filter(
      ([, { promtool }]) => promtool,
    );
    const valid = [
      ...new Set(
        files.flatMap(([file]) =>
          expressionsIn(readYaml(readFileSync(join(corpusDir, 'rules', file), 'utf8'))),
        ),
      ),
    ];
    expect(valid.length).toBeGreaterThan(1_000);
    const refused = valid.flatMap((expr) => {
      const error = promqlError(expr, { features: [], isRule: true });
      return error === undefined ? [] : [`${error}\n${expr}`];
    });
    expect(refused).toEqual([]);

    const short = valid.filter((expr) => expr.length < 300);
    const copies = Array.from({ length: Number(process.env['DAMAGED'] ?? 6_000) }, () => {
      const [expr, damage] = [pick(short), pick(Object.values(DAMAGES))];
      return damage(random.below(4) === 0 ? pick(Object.values(DAMAGES))(expr) : expr);
    });
    const damaged = [...new Set(copies)].filter((expr) => expr.trim() !== '');
    const theirs = askPromtool(damaged);
    // Both verdicts must be common, or the comparison shows nothing.
    expect(theirs.size / damaged.length).toBeGreaterThan(0.3);
    expect(theirs.size / damaged.length).toBeLessThan(0.8);
    const differences = damaged.flatMap((expr, index) => {
      const [ours, error] = [promqlError(expr, { features: [] }), theirs.get(index)];
      if ((ours === undefined) === (error === undefined)) return [];
      return `${ours === undefined ? `promtool: ${error}` : `tocsin: ${ours}`}\n${expr}`;
    });
    expect(differences.filter((each) => !KNOWN_DIFFERENCES.some(({ when }) => when.test(each)))).toEqual([]);
  },
);
