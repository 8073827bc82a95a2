/** Queries Elasticsearch and OpenSearch. */
import { encodeUtf8 } from '@tocsin/wire';
import type { DataSource } from '../data-source.ts';
import { grafanaRulesOnly } from '../grafana-only.ts';
import { queryWindow } from '../query-window.ts';
import { requestSettings, SourceHttp } from '../source-http.ts';
import { sourceType } from '../source-type.ts';
import type { SourceType } from '../source-type.ts';
import { indexNames } from './index-names.ts';
import { searchValues } from './search-answer.ts';
import { searchBody, searchOf } from './search-request.ts';

export const elasticsearch: SourceType = sourceType({
  doc: 'Elasticsearch and OpenSearch: metrics of documents that match a Lucene query.',
  settings: {
    ...requestSettings,
    index: {
      kind: 'string',
      name: 'index',
      default: '*',
      doc: 'Name or pattern of the indices, for example `logs-*`.',
    },
    indexInterval: {
      kind: 'string',
      name: 'index_interval',
      default: '',
      form: {
        pattern: '^(?:[Hh]ourly|[Dd]aily|[Ww]eekly|[Mm]onthly|[Yy]early)?$',
        expected: 'hourly, daily, weekly, monthly or yearly',
      },
      doc: 'Set this to `hourly`, `daily`, `weekly`, `monthly` or `yearly` if the names of the indices contain a date. Write `index` as `[logs-]YYYY.MM.DD` then.',
    },
    timeField: {
      kind: 'string',
      name: 'time_field',
      default: '@timestamp',
      doc: 'Field that contains the time of a document.',
    },
  },
  open(values, { concurrentMax, name, samplesMax }, deps): DataSource {
    const sigv4 = values.sigv4 && { service_name: 'es', ...values.sigv4 };
    const http = new SourceHttp(name, concurrentMax, { ...values, sigv4 }, deps);
    return {
      ...grafanaRulesOnly,
      size: (_at, options) => http.probe('/', options),
      async query(query, at, options) {
        const window = queryWindow(query, at);
        const search = searchOf(query);
        const indices = encodeURIComponent(indexNames(values.index, values.indexInterval, window));
        const { status, text } = await http.send(
          {
            method: 'POST',
            path: `/${indices}/_search?ignore_unavailable=true&allow_partial_search_results=false`,
            content: {
              bytes: encodeUtf8(searchBody(query, search, window, values.timeField)),
              type: 'application/json',
            },
          },
          options,
        );
        return searchValues(status, text, search, http.what, samplesMax);
      },
    };
  },
});
