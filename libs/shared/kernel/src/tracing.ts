/**
 * The interface for tracing. The runtime implements it with OpenTelemetry if tracing is configured. Otherwise
 * `noTracer` is used, which costs almost nothing. `spans.ts` lists the spans.
 */
import type { WallMs } from './seams.ts';
import type { SpanAttribute, SpanSpec } from './spans.ts';

/** Attributes with the value undefined are left out. */
type SpanAttributes<Attribute extends SpanAttribute> = {
  readonly [Name in Attribute]?: string | number | undefined;
};

export interface Span<Attribute extends SpanAttribute = SpanAttribute> {
  /** The W3C `traceparent`, or empty when tracing is off. */
  readonly traceparent: string;
  set(attributes: SpanAttributes<Attribute>): void;
  rename(name: string): void;
  /** With `error`, the span is marked as failed. `errorType` is a word or a status that many errors share. */
  end(error?: string, errorType?: string): void;
}

interface SpanOptions<Attribute extends SpanAttribute = SpanAttribute> {
  /** The W3C `traceparent` of the parent. If it is missing or invalid, a new trace starts. */
  readonly parent?: string | undefined;
  /** The W3C `traceparent` of each related span. Invalid ones, and those beyond the limit, are left out. */
  readonly links?: readonly string[] | undefined;
  /** The default is now. */
  readonly startedAt?: WallMs;
  readonly attributes?: SpanAttributes<Attribute>;
}

export interface Tracer {
  /** If false, callers can skip collecting attributes. */
  readonly isOn: boolean;
  start<Attribute extends SpanAttribute>(
    spec: SpanSpec<Attribute>,
    options?: SpanOptions<NoInfer<Attribute>>,
  ): Span<Attribute>;
}

const ignore = (): void => undefined;
export const noSpan: Span = { traceparent: '', set: ignore, rename: ignore, end: ignore };
export const noTracer: Tracer = { isOn: false, start: () => noSpan };

const TRACEPARENT = /^[0-9a-f]{2}-([0-9a-f]{32})-[0-9a-f]{16}-([0-9a-f]{2})$/;

export const isTraceparent = (text: string): boolean => TRACEPARENT.test(text);

/**
 * Returns the trace ID in a `traceparent` (32 hex digits). Returns an empty text if it is invalid, or if the
 * trace is not sampled, because nobody could look it up.
 */
export function traceIdOf(traceparent: string): string {
  const match = TRACEPARENT.exec(traceparent);
  return match !== null && Number.parseInt(match[2] ?? '', 16) % 2 === 1 ? (match[1] ?? '') : '';
}

const HOST_AND_PORT =
  /^(?:([a-z]+):\/+)?(?:[^/?#]*@)?(?:\[([\da-fA-F:.]+)\]|([\w.-]+))(?::(\d+))?(?:[/?#][^@]*)?$/;
const DEFAULT_PORTS: Readonly<Record<string, number>> = { http: 80, https: 443 };

/** Returns the host and port of a URL or of `host:port`, and nothing if they could be part of a password. */
export function serverAttributes(target: string): SpanAttributes<'server.address' | 'server.port'> {
  const [, scheme = '', ipv6, host, port] = HOST_AND_PORT.exec(target) ?? [];
  return {
    'server.address': ipv6 ?? host,
    'server.port': port === undefined ? DEFAULT_PORTS[scheme] : Number(port),
  };
}
