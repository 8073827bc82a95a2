/**
 * @module runtime/tracing
 *
 * Starts tracing with the OpenTelemetry SDK if the standard variables request it: an OTLP endpoint, or
 * `OTEL_TRACES_EXPORTER` other than `none`. Otherwise the SDK is not loaded, because it consists of hundreds
 * of files and increases the CPU usage of a busy service by half. The SDK itself reads all other variables
 * (`OTEL_SERVICE_NAME`, `OTEL_RESOURCE_ATTRIBUTES`, `OTEL_TRACES_SAMPLER`, `OTEL_BSP_*`,
 * `OTEL_EXPORTER_OTLP_*`). Only spans are sent, and never metrics or logs, whatever the variables contain.
 */
import { noTracer } from '@tocsin/kernel';
import type { Logger, Tracer } from '@tocsin/kernel';

export interface Tracing {
  readonly tracer: Tracer;
  /** Sends the remaining spans, which takes at most `flushTimeoutMs`. Never rejects. */
  shutdown(): Promise<void>;
}

export interface TracingOptions {
  /** For example `tocsin-alertmanager`. OTEL_SERVICE_NAME overrides it. */
  readonly service: string;
  readonly version: string;
  /** Identifies the replica in `service.instance.id`. */
  readonly instance: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly logger: Logger;
  /** Default: 3 seconds. */
  readonly flushTimeoutMs?: number;
}

/** Tells whether the environment variables request tracing. */
export function wantsTraces(env: TracingOptions['env']): boolean {
  const isSet = (name: string): boolean => (env[name] ?? '') !== '';
  if (env['OTEL_SDK_DISABLED']?.toLowerCase() === 'true' || env['OTEL_TRACES_EXPORTER'] === 'none')
    return false;
  return ['OTEL_TRACES_EXPORTER', 'OTEL_EXPORTER_OTLP_ENDPOINT', 'OTEL_EXPORTER_OTLP_TRACES_ENDPOINT'].some(
    isSet,
  );
}

export async function startTracing(options: TracingOptions): Promise<Tracing> {
  if (!wantsTraces(options.env)) return { tracer: noTracer, shutdown: () => Promise.resolve() };
  const { startOtelTracing } = await import('./otel-tracing.ts');
  return startOtelTracing(options);
}
