/**
 * Implements tracing with the OpenTelemetry SDK. tracing.ts imports this file dynamically, so that the SDK is
 * not loaded when tracing is off.
 */
import { diag, DiagLogLevel, ROOT_CONTEXT, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api';
import type { Span as OtelSpan, SpanContext, Tracer as OtelTracer } from '@opentelemetry/api';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-proto';
import { NodeSDK, resources } from '@opentelemetry/sdk-node';
import type { Logger, Span, Tracer } from '@tocsin/kernel';
import type { Tracing, TracingOptions } from './tracing.ts';

export const flushTimeoutDefaultMs = 3_000;
/** A collector that is down fails every export, which would fill the log. */
const WARNING_INTERVAL_MS = 60_000;
/** Nobody would look at more links of one span. */
const LINKS_MAX = 64;

export function startOtelTracing(options: TracingOptions): Tracing {
  routeDiagnostics(options);
  const sdk = new NodeSDK({
    resource: resources.defaultResource().merge(resources.resourceFromAttributes(resourceOf(options))),
    // There is no detector for the process, because its attributes contain the command line, which may
    // contain passwords.
    resourceDetectors: [resources.envDetector, resources.hostDetector],
    // Parents are passed explicitly. A context manager would make every promise of the process slower.
    // The SDK accepts null here, although its types do not.
    contextManager: null as never,
    textMapPropagator: null,
    instrumentations: [],
    metricReaders: [],
    logRecordProcessors: [],
    ...(usesDefaultExporter(options.env) ? { traceExporter: new OTLPTraceExporter() } : {}),
  });
  sdk.start();
  options.logger.info('Tracing is on', { service: options.service });
  return {
    tracer: otelTracer(trace.getTracer(options.service, options.version)),
    async shutdown() {
      await within(options.flushTimeoutMs ?? flushTimeoutDefaultMs, sdk.shutdown(), options.logger);
      // The SDK has registered its provider globally, which would prevent a second start in the same process.
      trace.disable();
    },
  };
}

/**
 * By default, spans are sent as protobuf over HTTP. The SDK creates any other exporter that the variables
 * request.
 */
function usesDefaultExporter(env: TracingOptions['env']): boolean {
  const protocol = env['OTEL_EXPORTER_OTLP_TRACES_PROTOCOL'] ?? env['OTEL_EXPORTER_OTLP_PROTOCOL'] ?? '';
  return ['', 'otlp'].includes(env['OTEL_TRACES_EXPORTER'] ?? '') && ['', 'http/protobuf'].includes(protocol);
}

function resourceOf({ service, version, instance }: TracingOptions): Readonly<Record<string, string>> {
  // Values from the environment override these.
  return { 'service.name': service, 'service.version': version, 'service.instance.id': instance };
}

export function routeDiagnostics({ env, logger }: TracingOptions): void {
  if (env['OTEL_LOG_LEVEL'] !== undefined) return; // The SDK installs its own logger.
  let warnedAt = -Infinity;
  const warn = (message: string, ...details: unknown[]): void => {
    if (performance.now() - warnedAt < WARNING_INTERVAL_MS) return;
    warnedAt = performance.now();
    logger.warn('OpenTelemetry reports a problem; check the OTEL_ variables and the collector', {
      err: [message, ...details.map(String)].join(' '),
    });
  };
  const quiet = (): void => undefined;
  diag.setLogger(
    { error: warn, warn, info: quiet, debug: quiet, verbose: quiet },
    { logLevel: DiagLogLevel.WARN, suppressOverrideMessage: true },
  );
}

export async function within(timeoutMs: number, work: Promise<void>, logger: Logger): Promise<void> {
  let handle: NodeJS.Timeout | undefined;
  const expiry = new Promise<'late'>((resolve) => {
    handle = setTimeout(() => resolve('late'), timeoutMs);
  });
  try {
    const outcome = await Promise.race([work, expiry]);
    if (outcome === 'late')
      logger.warn('Could not send the last spans in time; check the trace collector', {
        timeout_ms: timeoutMs,
      });
  } catch (cause) {
    logger.warn('Could not send the last spans; check the trace collector', { err: cause });
  } finally {
    clearTimeout(handle);
  }
}

export function otelTracer(tracer: OtelTracer): Tracer {
  const kinds = { internal: SpanKind.INTERNAL, server: SpanKind.SERVER, client: SpanKind.CLIENT };
  return {
    isOn: true,
    start({ name, kind }, { parent = '', links = [], startedAt, attributes = {} } = {}) {
      const parentContext = parseTraceparent(parent);
      const parentage =
        parentContext === undefined ? ROOT_CONTEXT : trace.setSpanContext(ROOT_CONTEXT, parentContext);
      const linked = links.slice(0, LINKS_MAX).flatMap((link) => {
        const linkContext = parseTraceparent(link);
        return linkContext === undefined ? [] : [{ context: linkContext }];
      });
      const start = startedAt === undefined ? {} : { startTime: new Date(startedAt) };
      return wrap(
        tracer.startSpan(name, { kind: kinds[kind], attributes, links: linked, ...start }, parentage),
      );
    },
  };
}

function wrap(span: OtelSpan): Span {
  const { traceId, spanId, traceFlags } = span.spanContext();
  return {
    traceparent: `00-${traceId}-${spanId}-${traceFlags.toString(16).padStart(2, '0')}`,
    set: (attributes) => void span.setAttributes(attributes),
    rename: (name) => void span.updateName(name),
    end(error, errorType = '_OTHER') {
      if (error !== undefined)
        span.setStatus({ code: SpanStatusCode.ERROR, message: error }).setAttribute('error.type', errorType);
      span.end();
    },
  };
}

/**
 * Parses the header `traceparent` (W3C Trace Context, level 1). Returns undefined if it is invalid or
 * contains only zeros.
 */
export function parseTraceparent(text: string): SpanContext | undefined {
  const match = /^(?!ff)[0-9a-f]{2}-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(?:$|-)/.exec(text);
  const [, traceId = '', spanId = '', flags = ''] = match ?? [];
  if (match === null || /^0+$/.test(traceId) || /^0+$/.test(spanId)) return undefined;
  return { traceId, spanId, traceFlags: Number.parseInt(flags, 16) & 1, isRemote: true };
}
