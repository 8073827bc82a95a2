import { maskAckTokens } from '@tocsin/alerting';
import type { HttpHandler, HttpResponse, Span, Tracer } from '@tocsin/kernel';

/** Wraps every request in a server span, `<METHOD> <path>`, while tracing is on. Spans of the handler become its children. */
export function tracedHttp(handler: HttpHandler, tracer: Tracer): HttpHandler {
  return (request) => {
    if (!tracer.isOn) return handler(request);
    const path = maskAckTokens(request.path);
    const span = tracer.start(`${request.method} ${path}`, {
      parent: request.headers['traceparent'] ?? '',
      kind: 'server',
      attributes: { 'http.request.method': request.method, 'url.path': path },
    });
    const headers = { ...request.headers, traceparent: span.traceparent };
    try {
      const answer = handler({ ...request, headers });
      return answer instanceof Promise ? answer.then((each) => ended(span, each)) : ended(span, answer);
    } catch (error) {
      span.end(String(error));
      throw error;
    }
  };
}

function ended(span: Span, answer: HttpResponse): HttpResponse {
  span.set({ 'http.response.status_code': answer.status });
  span.end(answer.status >= 500 ? `status ${answer.status}` : undefined);
  return answer;
}
