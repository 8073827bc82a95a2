import {
  messageOf,
  spans,
  type HttpHandler,
  type HttpResponse,
  type Span,
  type Tracer,
} from '@tocsin/kernel';
import { maskAckTokens } from '@tocsin/model';

/** Load balancers, Kubernetes and the gateway request these paths every few seconds. */
const PROBES: ReadonlySet<string> = new Set(['/-/healthy', '/-/ready']);

/** Wraps every request in a server span while tracing is on. Spans of the handler become its children. */
export function tracedHttp(handler: HttpHandler, tracer: Tracer): HttpHandler {
  return (request) => {
    if (!tracer.isOn || PROBES.has(request.path)) return handler(request);
    const { method } = request;
    const span = tracer.start(spans.httpRequest, {
      parent: request.headers['traceparent'],
      attributes: { 'http.request.method': method, 'url.path': maskAckTokens(request.path) },
    });
    span.rename(method);
    let isRouted = false;
    const onRoute = (route: string): void => {
      // A page of the console calls API routes for its first data.
      if (isRouted) return;
      isRouted = true;
      span.rename(`${method} ${route}`);
      span.set({ 'http.route': route });
    };
    const ended = (answer: HttpResponse): HttpResponse => {
      endHttpSpan(span, answer.status, 500);
      return answer;
    };
    const failed = (error: unknown): never => {
      span.end(messageOf(error));
      throw error;
    };
    const headers = { ...request.headers, traceparent: span.traceparent };
    try {
      const answer = handler({ ...request, headers, onRoute });
      return answer instanceof Promise ? answer.then(ended, failed) : ended(answer);
    } catch (error) {
      return failed(error);
    }
  };
}

/** By the semantic conventions, a server has failed from status 500 on, and a client from 400 on. */
export function endHttpSpan(span: Span, status: number, firstFailure: 400 | 500): void {
  span.set({ 'http.response.status_code': status });
  if (status < firstFailure) span.end();
  else span.end(`status ${status}`, String(status));
}
