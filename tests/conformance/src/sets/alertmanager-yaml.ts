/** Texts in YAML, which must be read or refused as by the Go package that Alertmanager and Prometheus use. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '@tocsin/kernel';
import { readYaml } from '@tocsin/runtime';
import type { DocNode } from '@tocsin/settings';
import type { CaseNote, ConformanceSet } from '../conformance-set.ts';

/** `p:TEXT` is written without quotes, `q:TEXT` with them, and `t:TAG:TEXT` with a tag. */
type Recorded = string | readonly Recorded[] | { readonly m: readonly Recorded[] };

const STANDARD = 'tag:yaml.org,2002:';

/** The value as `readYaml` represents it. Throws for keys that are refused later in Go. */
function expected(value: Recorded): unknown {
  if (typeof value === 'string') {
    const [, tag, text = ''] = /^t:(tag:yaml\.org,2002:\w+|[^:]+(?::\w+,\d+:\w+)?):(.*)$/s.exec(value) ?? [];
    if (tag === undefined) return value;
    if (tag === `${STANDARD}binary`) return `q:${Buffer.from(text, 'base64').toString()}`;
    return `${tag === `${STANDARD}int` ? 'p' : 'q'}:${text}`;
  }
  if (!('m' in value)) return value.map(expected);
  const entries = new Map<string, unknown>();
  for (let index = 0; index < value.m.length; index += 2) {
    const key = expected(value.m[index] ?? '');
    const name = typeof key === 'string' ? key.replace(/^p:(?:~|null|Null|NULL)$|^\w:/, '') : undefined;
    if (name === undefined || entries.has(name)) throw new Error('a key is a collection, or repeated');
    entries.set(name, expected(value.m[index + 1] ?? ''));
  }
  return { entries: [...entries] };
}

function found(node: DocNode): unknown {
  if (node.kind === 'scalar') return `${node.isPlain ? 'p' : 'q'}:${node.text}`;
  if (node.kind === 'list') return node.items.map(found);
  return { entries: node.entries.map(({ key, value }) => [key, found(value)]) };
}

function outcome(read: () => unknown): string {
  try {
    return JSON.stringify(read());
  } catch (cause) {
    return `refused: ${messageOf(cause)}`;
  }
}

export const set: ConformanceSet = {
  area: 'alertmanager',
  name: 'yaml',
  run(dir) {
    const { cases } = JSON.parse(readFileSync(join(dir, 'alertmanager/yaml/index.json'), 'utf8')) as {
      readonly cases: readonly {
        readonly text: string;
        readonly value?: Recorded;
        readonly error?: string;
      }[];
    };
    const failed: CaseNote[] = [];
    for (const { error, text, value } of cases) {
      const theirs = error === undefined ? outcome(() => expected(value ?? '')) : `refused: ${error}`;
      const ours = outcome(() => found(readYaml(text)));
      const isSame = theirs.startsWith('refused: ') ? ours.startsWith('refused: ') : ours === theirs;
      if (!isSame) failed.push({ case: JSON.stringify(text), why: `${ours}, expected ${theirs}` });
    }
    return { passed: cases.length - failed.length, failed, notCovered: [] };
  },
};
