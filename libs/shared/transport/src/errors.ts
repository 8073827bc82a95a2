/**
 * @module transport/errors
 *
 * Translates between the error codes of Tocsin and the status codes of gRPC and HTTP. All servers and clients
 * use this one table.
 */
// The index of the package would load all of gRPC, but HTTP servers need this file, too.
import { Status } from '@grpc/grpc-js/build/src/constants.js';
import { AppError, messageOf, type ErrorCode } from '@tocsin/kernel';

interface ProtocolCodes {
  readonly grpc: Status;
  readonly http: number;
}

const TABLE: Readonly<Record<ErrorCode, ProtocolCodes>> = {
  invalid: { grpc: Status.INVALID_ARGUMENT, http: 400 },
  unauthenticated: { grpc: Status.UNAUTHENTICATED, http: 401 },
  permission: { grpc: Status.PERMISSION_DENIED, http: 403 },
  'not-found': { grpc: Status.NOT_FOUND, http: 404 },
  conflict: { grpc: Status.ABORTED, http: 409 },
  precondition: { grpc: Status.FAILED_PRECONDITION, http: 412 },
  limit: { grpc: Status.RESOURCE_EXHAUSTED, http: 413 },
  cancelled: { grpc: Status.CANCELLED, http: 499 },
  internal: { grpc: Status.INTERNAL, http: 500 },
  unavailable: { grpc: Status.UNAVAILABLE, http: 503 },
  deadline: { grpc: Status.DEADLINE_EXCEEDED, http: 504 },
};

const CODE_OF_STATUS: ReadonlyMap<Status, ErrorCode> = new Map([
  ...Object.entries(TABLE).map(([code, { grpc }]) => [grpc, code as ErrorCode] as const),
  // Only servers of others return these.
  [Status.UNKNOWN, 'internal'],
  [Status.ALREADY_EXISTS, 'conflict'],
  [Status.OUT_OF_RANGE, 'invalid'],
  [Status.UNIMPLEMENTED, 'not-found'],
  [Status.DATA_LOSS, 'internal'],
]);

/** The details are sent in a header, so longer ones are truncated. */
const DETAILS_CHARS_MAX = 2048;

export interface GrpcFailure {
  readonly code: Status;
  readonly details: string;
}

/**
 * The failure as the caller sees it. An error that is not an AppError is a bug: it is logged, but its message
 * is not sent.
 */
export function toGrpcFailure(thrown: unknown): GrpcFailure {
  if (!(thrown instanceof AppError)) return { code: Status.INTERNAL, details: 'internal error' };
  return { code: TABLE[thrown.code].grpc, details: thrown.message.slice(0, DETAILS_CHARS_MAX) };
}

/** grpc-js reports a connection that broke during a call with the same status as one that was never made. */
const CONNECTION_LOST = /^(?:Connection dropped|Write error|(?:read|write) E[A-Z]+)/;

/** If a proxy fails, grpc-js gives `undefined` as the reason. */
const PROXY_FAILED =
  'the proxy of grpc_proxy, https_proxy or http_proxy is unreachable or refuses this address; to bypass it, add the host to no_proxy';

/** The error has the fact `mayHaveArrived` if the connection broke during the call. */
export function fromGrpcFailure(
  what: string,
  failure: { readonly code?: Status | undefined; readonly details?: string | undefined },
): AppError {
  const code = CODE_OF_STATUS.get(failure.code ?? Status.UNKNOWN) ?? 'internal';
  const details = withoutRepetitions(failure.details ?? '').replace(/^undefined$/, PROXY_FAILED);
  return new AppError(code, `${what}: ${details === '' ? Status[failure.code ?? Status.UNKNOWN] : details}`, {
    cause: failure,
    facts: CONNECTION_LOST.test(failure.details ?? '') ? { mayHaveArrived: true } : {},
  });
}

/** grpc-js wraps the reason for a lost connection in text of its own, once for each load balancing policy. */
const withoutRepetitions = (details: string): string =>
  details.replace(/^.*No connection established\. Last error: /s, '').replace(/\.? Resolution note: *$/, '');

export const httpStatusOf = (code: ErrorCode): number => TABLE[code].http;

/** Explains why listening failed, and what the operator can do. */
export function listenError(address: string, cause: unknown): AppError {
  const text = messageOf(cause);
  const because = LISTEN_FAILURES.find(([mark]) => text.includes(mark))?.[1];
  const message = because === undefined ? `cannot listen on ${address}: ${text}` : `${address} ${because}`;
  return new AppError('unavailable', message, { cause });
}

const NO_SOCKET =
  'is not a listening socket: check ListenStream= of the .socket unit, or use --web.listen-address';
const LISTEN_FAILURES: readonly (readonly [mark: string, because: string])[] = [
  ['EADDRINUSE', 'is already in use: stop the program that listens there, or choose another port'],
  [
    'EACCES',
    'may not be used by this user: choose a port of 1024 or above, or grant the permission to bind it',
  ],
  ['EADDRNOTAVAIL', 'is not an address of this machine: use one of its own, or leave the host empty for all'],
  ['EBADF', NO_SOCKET],
  ['EINVAL', NO_SOCKET],
  ['EAFNOSUPPORT', 'is an IPv6 address, but this machine has no IPv6: use an IPv4 address'],
  [
    'ENOTFOUND',
    'has a host name that cannot be resolved: use an IP address, or leave the host empty for all',
  ],
  [
    'EAI_AGAIN',
    'has a host name that cannot be resolved: use an IP address, or leave the host empty for all',
  ],
];
