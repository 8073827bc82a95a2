/**
 * @module runtime/configured-tracing
 *
 * Tracing that can be changed by the configuration. If it has a `tracing:` section, spans are sent to that
 * collector; otherwise the OTEL_* variables apply. A reload first prepares the new exporter, so that an
 * invalid section changes nothing, and then switches in one step. The old exporter sends its remaining spans
 * in the background.
 */
import { noTracer, type Logger, type Tracer } from '@tocsin/kernel';
import { tracingTarget, type TracingTarget } from './tracing-section.ts';
import { startTracing, type Tracing, type TracingOptions } from './tracing.ts';

/**
 * Creates credentials and metadata for gRPC exporters. The caller provides this function, because only
 * libs/shared/transport uses the gRPC library.
 */
type GrpcClientOptions = (
  tls: TracingTarget['tls'],
  headers: TracingTarget['headers'],
) => Promise<{ readonly credentials: unknown; readonly metadata: unknown }>;

export interface ConfiguredTracing extends Tracing {
  /**
   * Prepares tracing for a section, or undefined if there is none. Returns a function that switches to it and
   * never throws. Rejects with AppError.
   */
  prepare(section: unknown): Promise<() => void>;
}

export interface ConfiguredTracingOptions extends TracingOptions {
  /**
   * The `service.name` of spans when a section is used. This is the name that Alertmanager uses, so that
   * dashboards work.
   */
  readonly sectionService: string;
  readonly grpcOptions: GrpcClientOptions;
}

export async function configuredTracing(options: ConfiguredTracingOptions): Promise<ConfiguredTracing> {
  const fromEnvironment = await startTracing(options);
  return new SwitchableTracing(options, fromEnvironment);
}

class SwitchableTracing implements ConfiguredTracing {
  readonly tracer: Tracer;
  readonly #options: ConfiguredTracingOptions;
  readonly #fromEnvironment: Tracing;
  #current: Tracing;
  /** Identifies the current section. Empty if there is none. */
  #key = '';
  readonly #ending = new Set<Promise<void>>();

  constructor(options: ConfiguredTracingOptions, fromEnvironment: Tracing) {
    this.#options = options;
    this.#fromEnvironment = fromEnvironment;
    this.#current = fromEnvironment;
    const current = (): Tracer => this.#current.tracer;
    this.tracer = {
      get isOn() {
        return current().isOn;
      },
      start: (spec, spanOptions) => current().start(spec, spanOptions),
    };
  }

  async prepare(section: unknown): Promise<() => void> {
    if (section === undefined) return () => this.#swap(this.#fromEnvironment, '');
    const target = await tracingTarget(section);
    const key = JSON.stringify(target);
    if (key === this.#key) return () => undefined;
    const { startSectionTracing } = await import('./otel-section.ts');
    const next = await startSectionTracing(target, this.#options);
    return () => this.#swap(next, key);
  }

  #swap(next: Tracing, key: string): void {
    const before = this.#current;
    this.#current = next;
    this.#key = key;
    if (before !== next && before !== this.#fromEnvironment) this.#end(before);
    logChange(this.#options.logger, before, next);
  }

  #end(tracing: Tracing): void {
    const ending = tracing.shutdown().finally(() => this.#ending.delete(ending));
    this.#ending.add(ending);
  }

  async shutdown(): Promise<void> {
    if (this.#current !== this.#fromEnvironment) this.#end(this.#current);
    await Promise.all([this.#fromEnvironment.shutdown(), ...this.#ending]);
  }
}

function logChange(logger: Logger, before: Tracing, next: Tracing): void {
  if (before === next) return;
  logger.info(
    next.tracer === noTracer ? 'Tracing is off' : 'Traces are now sent to the collector in the configuration',
  );
}
