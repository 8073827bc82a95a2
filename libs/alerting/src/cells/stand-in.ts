/**
 * @module alerting/cells/stand-in
 *
 * A cell that stands in for another one has only a part of a tenant's alerts, and only for a while. It can tell that an
 * alert fires, but not that one has ended, is missing or was not acknowledged.
 *
 * Why: docs/adr/0181-cells-forward-or-stand-in.md
 */
import type { Configuration } from '../configuration.ts';

/** Repeats correct a false "resolved" of the owner. They do not disturb anybody if an incident is still open. */
const INCIDENT_REPEAT_MS = 5 * 60_000;
const MESSAGE_REPEAT_MS = 15 * 60_000;

/** Leaves out everything that only the owner of a tenant can know. */
export const standInConfiguration = <C extends Configuration>(configuration: C): C => ({
  ...configuration,
  watchdogs: [],
  receivers: configuration.receivers.map(
    ({ canaryMs: _canary, escalateAfterMs: _escalation, silenceReminderMs: _reminder, ...receiver }) => ({
      ...receiver,
      integrations: receiver.integrations.map(
        ({ sendResolvedWhenSuppressed: keepsIncident, ...integration }) => ({
          ...integration,
          sendResolved: false,
          ...(integration.sendResolved && {
            standInRepeatMs: keepsIncident ? INCIDENT_REPEAT_MS : MESSAGE_REPEAT_MS,
          }),
        }),
      ),
    }),
  ),
});
