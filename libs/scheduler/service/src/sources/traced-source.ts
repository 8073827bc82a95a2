/** Adds a span to each request that the evaluation of a rule sends to a data source. */
import { AppError, messageOf, serverAttributes, spans, type Tracer } from '@tocsin/kernel';
import type { DataSource, QueryOptions } from './data-source.ts';
import type { DataSourceConfig } from './source-file.ts';

type Request<What, When, Result> = (what: What, at: When, options: QueryOptions) => Promise<Result>;

/** Requests without a trace context, such as probes and the charts of the console, have no span. */
export function tracedSource(source: DataSource, config: DataSourceConfig, tracer: Tracer): DataSource {
  if (!tracer.isOn) return source;
  const { url } = config.own;
  const attributes = {
    'tocsin.data_source.name': config.name,
    'tocsin.data_source.type': config.type,
    ...(typeof url === 'string' ? serverAttributes(url) : {}),
  };
  const traced =
    <What, When, Result>(
      spec: typeof spans.query | typeof spans.writeSamples,
      send: Request<What, When, Result>,
    ): Request<What, When, Result> =>
    async (what, at, options) => {
      if (options.traceparent === '') return send(what, at, options);
      const span = tracer.start(spec, { parent: options.traceparent, attributes });
      try {
        const result = await send(what, at, { ...options, traceparent: span.traceparent });
        span.end();
        return result;
      } catch (error) {
        span.end(messageOf(error), error instanceof AppError ? error.code : undefined);
        throw error;
      }
    };
  return {
    ...source,
    instant: traced(spans.query, source.instant.bind(source)),
    query: traced(spans.query, source.query.bind(source)),
    ...(source.write === undefined ? {} : { write: traced(spans.writeSamples, source.write) }),
  };
}
