/**
 * There are two kinds of errors. An `AppError` is an operational error that callers handle, such as invalid
 * input or an unreachable peer. An `InvariantError` is a bug and ends the process.
 */

/** `libs/shared/transport` maps each of these codes to a gRPC status and an HTTP status. */
export type ErrorCode =
  | 'invalid' // The request is invalid. The message names the field, its value and what was expected.
  | 'not-found'
  | 'conflict'
  | 'limit' // A limit was reached.
  | 'precondition' // The current state does not allow this request.
  | 'unauthenticated'
  | 'permission'
  | 'unavailable' // The service is unreachable at the moment. Try again.
  | 'deadline'
  | 'cancelled'
  | 'internal';

const RETRYABLE: ReadonlySet<ErrorCode> = new Set<ErrorCode>(['unavailable', 'deadline']);

export class AppError extends Error {
  override readonly name = 'AppError';
  readonly code: ErrorCode;
  /** May be shown and logged, so it must not contain secrets. */
  readonly facts: Readonly<Record<string, unknown>>;

  constructor(
    code: ErrorCode,
    message: string,
    options: { readonly facts?: Readonly<Record<string, unknown>>; readonly cause?: unknown } = {},
  ) {
    super(message, options.cause === undefined ? {} : { cause: options.cause });
    this.code = code;
    this.facts = options.facts ?? {};
  }

  get isRetryable(): boolean {
    return RETRYABLE.has(this.code);
  }

  static invalid(message: string, facts: Readonly<Record<string, unknown>> = {}): AppError {
    return new AppError('invalid', message, { facts });
  }
}

/** Returns the result of `run`, or the AppError that it has thrown. Any other error is a bug, and is not caught. */
export function orAppError<T>(run: () => T): T | AppError {
  try {
    return run();
  } catch (thrown) {
    if (thrown instanceof AppError) return thrown;
    throw thrown;
  }
}

/** Like `orAppError`, for callers that do not need the reason. */
export function orUndefined<T>(run: () => T): T | undefined {
  const result = orAppError(run);
  return result instanceof AppError ? undefined : result;
}

/** Returns a handler for `catch` of a promise, which only handles an AppError. */
export const onAppError =
  <T>(handle: (error: AppError) => T) =>
  (thrown: unknown): T => {
    if (thrown instanceof AppError) return handle(thrown);
    throw thrown;
  };

export class InvariantError extends Error {
  override readonly name = 'InvariantError';
}

/**
 * Checks a condition that can only fail because of a bug. This also runs in production. Do not use it for
 * user input.
 */
export function assert(condition: unknown, because: string): asserts condition {
  if (!condition) throw new InvariantError(because);
}

/** Use this as the `default` of a switch, so that the compiler reports missing cases. */
export function unreachable(value: never): never {
  throw new InvariantError(`unreachable: ${JSON.stringify(value)}`);
}

/** Returns the message of any thrown value. */
export function messageOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}

/** For `catch`: ignores an operational error, and throws a bug again. */
export function ignoreAppError(thrown: unknown): undefined {
  if (!(thrown instanceof AppError)) throw thrown;
}
