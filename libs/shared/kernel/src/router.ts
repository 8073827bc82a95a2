import type { RequiredRight } from './identity.ts';

/**
 * Finds the route of an HTTP request. A route is a row with a method, a path, the right that
 * callers need, and whatever its API needs, such as the handler. Each API answers 404 and 405 in its own format, so the router only says what it found.
 *
 * In a path `{id}` matches one segment, and `{id:[0-9]+}` whatever the expression matches. The text that it
 * matched is passed on as a parameter. A path without parameters wins over one with parameters, and among those
 * the first row wins.
 */
export interface Route extends RouteAccess {
  /** May be a list if several methods have the same handler. */
  readonly method: string | readonly string[];
  readonly path: string;
}

/** Says who may use a route. `guarded` enforces it. */
export interface RouteAccess {
  /** What the caller needs. */
  readonly right: RequiredRight;
  /**
   * `checked`: the handler shows and changes only what is in `request.scope`. `unrelated`: it reveals and changes
   * nothing about alerts. If this is missing, callers who are limited by labels are refused.
   */
  readonly scope?: 'checked' | 'unrelated';
  /** Names the route in the audit trail, like `silence.expire`. Routes that change something have one. */
  readonly action?: string;
  /** The handler only runs after the audit trail has stored a record. Never set this for anything urgent. */
  readonly isAuditedFirst?: boolean;
  /** A larger body gets status 413. The default is `BODY_BYTES.small`, and the limit of the server applies, too. */
  readonly bodyBytesMax?: number;
}

/** The usual limits for the body of a request. */
export const BODY_BYTES: Readonly<Record<'small' | 'form' | 'list' | 'document' | 'alerts', number>> = {
  small: 64 * 1024,
  /** One object that may have long texts, such as a query, a template or a rule. */
  form: 1024 * 1024,
  /** Many objects, such as 1,000 silences. */
  list: 4 * 1024 * 1024,
  /** A whole configuration, or a file of rules. */
  document: 16 * 1024 * 1024,
  /** All alerts of a sender. No request may be larger. */
  alerts: 64 * 1024 * 1024,
};

export interface RouteMatch<R> {
  readonly route: R;
  readonly parameters: Readonly<Record<string, string>>;
}

export class Router<R extends Route> {
  readonly routes: readonly R[];
  readonly #byPath = new Map<string, R[]>();
  readonly #patterns: { readonly route: R; readonly pattern: RegExp }[] = [];

  constructor(routes: readonly R[]) {
    this.routes = routes;
    for (const route of routes) {
      if (route.path.includes('{')) this.#patterns.push({ route, pattern: patternOf(route.path) });
      else this.#byPath.set(route.path, [...(this.#byPath.get(route.path) ?? []), route]);
    }
  }

  /**
   * Returns undefined if no route has this path and method. `methodsOf` then tells which of the two is
   * unknown.
   */
  find({ method, path }: { readonly method: string; readonly path: string }): RouteMatch<R> | undefined {
    const route = this.#byPath.get(path)?.find((each) => hasMethod(each, method));
    if (route !== undefined) return { route, parameters: NO_PARAMETERS };
    for (const { route: candidate, pattern } of this.#patterns) {
      const match = hasMethod(candidate, method) ? pattern.exec(path) : null;
      if (match !== null) return { route: candidate, parameters: match.groups ?? NO_PARAMETERS };
    }
    return undefined;
  }

  /** Returns the methods of a path for the `Allow` header, or an empty list if no route has this path. */
  methodsOf(path: string): readonly string[] {
    const patterns = this.#patterns.filter(({ pattern }) => pattern.test(path)).map(({ route }) => route);
    return [...new Set([...(this.#byPath.get(path) ?? []), ...patterns].flatMap(({ method }) => method))];
  }
}

const NO_PARAMETERS: RouteMatch<Route>['parameters'] = {};

const hasMethod = (route: Route, method: string): boolean =>
  typeof route.method === 'string' ? route.method === method : route.method.includes(method);

/** An expression may have braces of its own, as in `{id:[0-9]{4}}`. */
const PARAMETER = /\{(\w+)(?::((?:[^{}]|\{[^{}]*\})+))?\}/g;

/** Returns the path of a route without the expressions of its parameters. */
export const templateOf = (path: string): string => path.replaceAll(PARAMETER, '{$1}');

const patternOf = (path: string): RegExp =>
  new RegExp(
    `^${path.replaceAll(PARAMETER, (_, name: string, expression = '[^/]+') => `(?<${name}>${expression})`)}$`,
  );
