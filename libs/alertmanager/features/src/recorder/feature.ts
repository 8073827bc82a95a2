/** Writes the event records of Alertmanager (`--enable-feature=event-recorder`). */
import type { AlertmanagerCore, AlertmanagerParts, TenantAlertmanager } from '@tocsin/alertmanager-core';
import { uuidV4 } from '@tocsin/kernel';
import { LazyEvent } from '@tocsin/model';
import type { Feature } from '../feature.ts';
import { EventRecorder, type RecorderPorts } from './event-recorder.ts';
import { Observer } from './observer.ts';
import { recorderMetrics } from './recorder-metrics.ts';

export function recorder(
  parts: AlertmanagerParts,
  ports: RecorderPorts | undefined,
  life: AlertmanagerCore['life'],
): Feature {
  parts.meter.declare(recorderMetrics);
  if (ports === undefined) return { name: 'recorder' };
  const outputs = new EventRecorder({ ...parts, ports });
  const observer = new Observer(outputs, () => uuidV4(parts.random), ports.sha256Hex);
  // Alertmanager's event records have no field for the tenant, so only the default tenant is recorded.
  let recorded: TenantAlertmanager | undefined;
  life.onStop('close the event recorder', 12_000, () => {
    observer.stopping();
    return outputs.stop();
  });
  return {
    name: 'recorder',
    parts: { checkRecorderSection: (section) => outputs.check(section) },
    afterStart: () => observer.started(parts.settings.version),
    on: {
      decision: (event) => {
        if (outputs.isOn && recorded?.tenant === event.tenant && !(event instanceof LazyEvent))
          observer.decided(recorded, event.decision);
      },
    },
    start(tenant) {
      if (tenant.tenant !== '') return {};
      recorded = tenant;
      return {
        on: {
          configured: ({ configuration }) => outputs.apply(configuration.eventRecorder),
          'alert-received': ({ alert, change }) => change === 'new' && observer.created(alert),
          'alert-grouped': ({ alert, group }) => observer.grouped(alert, group),
          'alert-ungrouped': ({ alert, group }) => observer.resolved(alert, group),
          'silence-changed': ({ isNew, silence }) => observer.silenceChanged(silence, isNew),
          attempted: ({ notification, outcome }) => {
            if (notification !== undefined && outcome.status === 'delivered') observer.notified(notification);
          },
        },
      };
    },
  };
}
