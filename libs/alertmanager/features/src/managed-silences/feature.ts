/** Silences that end when their alerts do, that recur, or that remind people before they end. */
import { every, type TenantAlertmanager } from '@tocsin/alertmanager-core';
import { silenceReminders } from './reminders.ts';
import type { Feature } from '../feature.ts';
import {
  MAINTAIN_SILENCES_MS,
  ManagedSilences,
  managedSilencesOf,
  managedSilenceStates,
} from './managed-silences.ts';
import { silenceRoutes } from './routes.ts';

const REMINDERS_MS = 60_000;

function remind({ alerts, configuration, parts }: TenantAlertmanager, silences: ManagedSilences): void {
  const options = { now: parts.clock.wall(), externalUrl: parts.settings.externalUrl };
  alerts.put(silenceReminders(configuration.receivers, silences.withPlannedEnd(), options));
}

export const managedSilences: Feature = {
  name: 'managed-silences',
  start(tenant) {
    const silences = managedSilenceStates.set(tenant, new ManagedSilences(tenant));
    return { memoryUsage: () => silences.usage };
  },
  afterStart(core) {
    const { featureErrors, life, tenants } = core;
    const timers = featureErrors.timersOf(managedSilences.name);
    const onError = (error: unknown): void => featureErrors.add(managedSilences.name, error);
    const endReminders = every(timers, REMINDERS_MS, () => {
      for (const each of tenants.all()) remind(each, managedSilencesOf(each));
    });
    life.onStop('stop reminding of silences', 1_000, () => Promise.resolve(endReminders()));
    const endManaging = every(timers, MAINTAIN_SILENCES_MS, () => {
      if (!core.isReady) return;
      for (const each of tenants.all()) if (each.isHosted) managedSilencesOf(each).maintain().catch(onError);
    });
    life.onStop('stop managing silences', 1_000, () => Promise.resolve(endManaging()));
  },
  routes: silenceRoutes,
};
