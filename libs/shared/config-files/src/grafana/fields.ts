/** Reads single fields of Grafana's files and requests. */
import { type Field, parseDuration } from '@tocsin/settings';

const NAME_MAX = 190;

export function durationOf(field: Field | undefined): number | undefined {
  if (field === undefined || field.isNull || (field.node.kind === 'scalar' && field.node.text === ''))
    return undefined;
  return field.parsed(parseDuration);
}

export function requiredText(owner: Field, field: Field | undefined, what: string): string {
  const text = field?.string() ?? '';
  checkName(field ?? owner, text, what);
  return text;
}

export function checkName(field: Field, text: string, what: string): void {
  if (text.trim() === '') field.fail(`expected ${what} that is not empty`);
  else if (text.length > NAME_MAX)
    field.fail(`expected ${what} of at most ${NAME_MAX} characters, found ${text.length}`);
}

/** Returns the field at a dotted path, or undefined if it does not exist. */
export function fieldAt(field: Field, path: string | undefined): Field | undefined {
  let found: Field | undefined = path === undefined ? undefined : field;
  for (const name of path?.split('.') ?? []) found = found?.at(name);
  return found;
}
