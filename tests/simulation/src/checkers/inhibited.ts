/**
 * People are never notified of an alert that is always inhibited, whichever replicas receive the two
 * alerts.
 */
import { LabelSet } from '@tocsin/model';
import { SYMPTOM } from '../workload.ts';
import type { Checker } from './checker.ts';

const { fingerprint } = LabelSet.fromObject(SYMPTOM.labels);

export const inhibited: Checker = ({ universe }) =>
  universe.sink.arrivals
    .filter(({ firing }) => firing.includes(fingerprint))
    .map(({ at, by }) => ({
      claim: 'inhibitions hold',
      at,
      what: `${by} notified people of an alert that another one inhibits`,
    }));
