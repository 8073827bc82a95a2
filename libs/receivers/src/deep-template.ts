/**
 * A structured value whose strings are templates, such as the `payload` of a webhook
 * (tests/conformance/spec/integrations.md 1.6).
 *
 * Alertmanager reads every rendered string as YAML, so that a template can produce a number or a list. With the
 * data of an alert this goes wrong: `db-1: disk full` becomes a map. Therefore only constant strings, which the
 * author of the configuration wrote, are read as YAML. What a template produces stays text, unless all of it is JSON.
 */
import { isRecord, type JsonValue, type ReadDocument } from '@tocsin/settings';
import type { TemplateSet } from '@tocsin/templates';
import { goJson, JsonText, type GoJson } from './go-json.ts';
import type { Rendering, TemplateText } from './rendering.ts';
import { compileText } from './template-text.ts';
import { yamlValueOf } from './yaml-value.ts';

type DeepTemplate = (rendering: Rendering) => GoJson;

interface CompileOptions {
  readonly templates: TemplateSet;
  readonly readDocument: ReadDocument;
  /** Replaces a string that cannot be rendered. If missing, the whole value fails with AppError `invalid`. */
  readonly fallback?: (rendering: Rendering, error: string) => GoJson;
}

/** Throws AppError `invalid` for an invalid template. `path` names the value in errors. */
export function compileDeep(value: JsonValue, path: string, options: CompileOptions): DeepTemplate {
  if (typeof value === 'string') return compileString(value, path, options);
  if (Array.isArray(value)) {
    const items = (value as readonly JsonValue[]).map((item, index) =>
      compileDeep(item, `${path}[${index}]`, options),
    );
    return (rendering) => items.map((item) => item(rendering));
  }
  if (typeof value !== 'object' || value === null) return () => value;
  const entries = Object.entries(value).map(([key, each]) => {
    const inner = `${path}.${key}`;
    const name = compileText(options.templates, key, inner);
    const nameOf = (rendering: Rendering): string =>
      options.fallback === undefined
        ? name(rendering)
        : rendering.attempt(`name of ${inner}`, name, () => key);
    return { nameOf, read: compileDeep(each, inner, options) };
  });
  return (rendering) => new Map(entries.map((entry) => [entry.nameOf(rendering), entry.read(rendering)]));
}

function compileString(text: string, path: string, options: CompileOptions): DeepTemplate {
  const { templates, readDocument, fallback } = options;
  const render: TemplateText = compileText(templates, text, path);
  const constant = text.includes('{{') ? undefined : yamlValueOf(text, readDocument);
  const read: DeepTemplate = (rendering) =>
    new JsonText(goJson(constant === undefined ? valueIn(render(rendering)) : constant));
  return fallback === undefined ? read : (rendering) => rendering.attempt(path, read, fallback);
}

/** Like in Alertmanager, an empty text becomes null. */
const valueIn = (text: string): GoJson => (text === '' ? null : jsonValueOf(text));

/** Returns the text itself unless all of it is JSON other than a string. */
export function jsonValueOf(text: string): GoJson {
  try {
    const value = JSON.parse(text.replace(JSON_TOKENS, quoteInexact), withSortedKeys) as GoJson;
    if (typeof value === 'string') return text;
    // `007`, `1.50` and `12e4567` are names, versions and hashes, which must not change.
    return typeof value === 'number' && String(value) !== text.trim() ? text : value;
  } catch {
    return text;
  }
}

const JSON_TOKENS = /"(?:[^"\\]|\\.)*"|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?/g;

/** Turns numbers that would lose digits into strings. */
function quoteInexact(token: string): string {
  if (token.startsWith('"')) return token;
  const value = Number(token);
  const isExact = /^-?\d+$/.test(token) ? Number.isSafeInteger(value) : Number.isFinite(value);
  return isExact ? token : `"${token}"`;
}

const withSortedKeys = (_: string, value: unknown): unknown =>
  isRecord(value) ? new Map(Object.entries(value)) : value;
