import { AppError } from '@tocsin/kernel';
import type { DataSource } from './data-source.ts';

const ERROR = 'this type of data source only supports Grafana rules';

/** For data sources whose queries do not fit into the expression of a Prometheus rule. */
export const grafanaRulesOnly: Pick<DataSource, 'expressionError' | 'instant' | 'link'> = {
  expressionError: () => ERROR,
  instant: () => Promise.reject(AppError.invalid(ERROR)),
  link: () => '',
};
