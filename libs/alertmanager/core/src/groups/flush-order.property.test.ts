import { LabelSet, type Alert, type Fingerprint } from '@tocsin/model';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { alertsInOrder, FlushOrder } from './flush-order.ts';

const alertOf = (id: number): Alert =>
  ({ labels: LabelSet.fromObject({ job: `j${id % 3}`, instance: `i${id}` }) }) as Alert;
const step = fc.tuple(fc.constantFrom('join', 'join', 'leave', 'sort', 'read'), fc.nat(15));

it('has the same order as a full sort while alerts join, leave and return', () => {
  fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
      const alerts = new Map<Fingerprint, Alert>();
      const order = new FlushOrder(alerts);
      for (const [action, id] of [...steps, ['read', 0] as const]) {
        const alert = alertOf(id);
        const { fingerprint } = alert.labels;
        if (action === 'join' && !alerts.has(fingerprint)) order.add(alert.labels);
        if (action === 'join') alerts.set(fingerprint, alert);
        if (action === 'leave') alerts.delete(fingerprint);
        if (action === 'sort') order.sortIn(id % 4);
        if (action !== 'read') continue;
        const texts = (list: readonly Alert[]): string[] => list.map(({ labels }) => labels.json);
        expect(texts(order.alerts())).toEqual(texts(alertsInOrder({ alerts })));
      }
    }),
  );
});
