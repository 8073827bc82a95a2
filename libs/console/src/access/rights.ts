/** Decides what the console offers. The server checks every request again. */
import type { Me } from '@tocsin/api';
import type { PlainMatcher, Right } from '@tocsin/kernel';
import type { Labels } from '../shared/words.ts';

export interface Rights {
  /** Tells whether the user has a right for alerts with these labels, or without labels for any alert. */
  readonly may: (right: Right, labels?: Labels) => boolean;
  /** Tells whether the user has a right without a limit by labels. */
  readonly mayAll: (right: Right) => boolean;
  /** The matchers that the user's silence for these labels must contain. Empty without a limit. */
  readonly requiredMatchers: (labels?: Labels) => readonly PlainMatcher[];
}

/** A label that is not given may still match: the labels of a problem are only those that its alerts share. */
function mayMatch({ name, type, value }: PlainMatcher, labels: Labels): boolean {
  const given = Object.hasOwn(labels, name) ? labels[name] : undefined;
  if (given === undefined) return true;
  if (type === '=' || type === '!=') return (given === value) === (type === '=');
  try {
    return new RegExp(`^(?:${value})$`, 's').test(given) === (type === '=~');
  } catch {
    // Browsers do not know all of RE2's syntax.
    return true;
  }
}

export function rightsOf({ rights }: Pick<Me, 'rights'>): Rights {
  const grantFor = (right: Right, labels: Labels = {}): readonly PlainMatcher[] | undefined =>
    rights[right]?.find((list) => list.every((matcher) => mayMatch(matcher, labels)));
  return {
    may: (right, labels) => grantFor(right, labels) !== undefined,
    mayAll: (right) => rights[right]?.some((list) => list.length === 0) === true,
    requiredMatchers: (labels) => grantFor('respond', labels) ?? grantFor('respond') ?? [],
  };
}

/** Returns a text like `team="db" or team="web"`, which is empty without a limit. */
export const limitWords = (lists: Me['rights'][Right] = []): string =>
  lists
    .map((list) => list.map(({ name, type, value }) => name + type + JSON.stringify(value)).join(', '))
    .join(' or ');

const ROLES = [
  ['administer', 'Admin'],
  ['edit', 'Editor'],
  ['respond', 'Responder'],
  ['view', 'Viewer'],
] as const;

/** Names the highest role, and lower ones if they apply to more alerts. */
export function rolesOf({ rights }: Pick<Me, 'rights'>): readonly string[] {
  return ROLES.filter(([right]) => right in rights)
    .map(([right, role]) => ({ role, limit: limitWords(rights[right]) }))
    .filter(({ limit }, index, all) => limit !== all[index - 1]?.limit)
    .map(({ limit, role }) => `${role} for ${limit || 'all alerts'}`);
}
