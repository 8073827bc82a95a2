/**
 * @module alerting/cells/stand-in
 *
 * A cell that stands in for another one has only a part of a tenant's alerts, and only for a while. It can tell that an
 * alert fires, but not that one has ended, is missing or was not acknowledged.
 *
 * Why: docs/adr/0181-cells-forward-or-stand-in.md
 */
import type { Configuration } from '../configuration.ts';

/** Leaves out everything that only the owner of a tenant can know. */
export const standInConfiguration = <C extends Configuration>(configuration: C): C => ({
  ...configuration,
  watchdogs: [],
  receivers: configuration.receivers.map(
    ({ canaryMs: _canary, escalateAfterMs: _escalation, silenceReminderMs: _reminder, ...receiver }) => ({
      ...receiver,
      integrations: receiver.integrations.map(({ sendResolvedWhenSuppressed: _ends, ...integration }) => ({
        ...integration,
        sendResolved: false,
      })),
    }),
  ),
});
