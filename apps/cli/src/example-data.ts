/** Example data for templates, the same as in amtool. */
import { addMs, instantOf } from '@tocsin/model';
import type { NotificationData } from '@tocsin/templates';

const MINUTE_MS = 60_000;
type Pairs = readonly (readonly [string, string])[];

const pairs = (name: string, ...numbers: readonly number[]): Pairs =>
  numbers.map((number) => [`${name}key${number}`, `${name}value${number}`] as const);
const commonLabels = pairs('commonlabel', 1, 2);
const commonAnnotations = pairs('commonannotation', 1, 2);

/** One alert that has been firing for five minutes, and a resolved one that lasted ten minutes. */
export function exampleData(nowMs: number): NotificationData {
  const now = instantOf(nowMs);
  const shared = { endsAt: now, generatorURL: 'https://generatorurl.com' };
  return {
    receiver: 'receiver',
    status: 'alertstatus',
    alerts: [
      {
        ...shared,
        status: 'firing',
        labels: [['label1', 'value1'], ['label2', 'value2'], ['instance', 'foo.bar:1234'], ...commonLabels],
        annotations: [['annotation1', 'value1'], ['annotation2', 'value2'], ...commonAnnotations],
        startsAt: addMs(now, -5 * MINUTE_MS),
        fingerprint: 'fingerprint1',
      },
      {
        ...shared,
        status: 'resolved',
        labels: [['foo', 'bar'], ['baz', 'qux'], ...commonLabels],
        annotations: [['aaa', 'bbb'], ['ccc', 'ddd'], ...commonAnnotations],
        startsAt: addMs(now, -10 * MINUTE_MS),
        fingerprint: 'fingerprint2',
      },
    ],
    notificationReason: 'unknown',
    groupLabels: pairs('grouplabel', 1, 2),
    commonLabels,
    commonAnnotations,
    routeLabels: [],
    externalURL: 'https://example.com',
  };
}
