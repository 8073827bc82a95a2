export { cleanPath } from './clean-path.ts';
export { consoleHandler, type ConsoleFiles } from './console/console.ts';
export { redirectToGrafana } from './console/grafana-links.ts';
export { encode, queryOf, type Pair } from './links.ts';
export { meOf } from './me-api.ts';
export * from './mimir-layout.ts';
export * from './plain-answers.ts';
export { all, last } from './query-values.ts';
export { endHttpSpan, tracedHttp } from './traced-http.ts';
