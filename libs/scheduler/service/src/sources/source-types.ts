/** All types of data sources, by their name in the file. */
import { elasticsearch } from './elasticsearch/elasticsearch.ts';
import { exposition } from './exposition.ts';
import { influxdb } from './influxdb/influxdb.ts';
import { loki } from './loki.ts';
import { mysql } from './mysql.ts';
import { postgres } from './postgres.ts';
import { prometheus } from './prometheus.ts';
import type { SourceType } from './source-type.ts';
import { testdata } from './testdata.ts';

export const sourceTypes: Readonly<Record<string, SourceType>> = {
  prometheus,
  loki,
  postgres,
  mysql,
  influxdb,
  elasticsearch,
  exposition,
  testdata,
};
