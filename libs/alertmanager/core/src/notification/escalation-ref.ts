/** An escalation is an ordinary notification under a log key of its own. */
import type { ReceiverRef } from '@tocsin/model';

const LOG_SUFFIX = ' (escalation)';

/** Returns the log key of an escalation, which differs from that of a fallback notification to the same receiver. */
export const escalationRef = ({ groupName, integration, index }: ReceiverRef): ReceiverRef => ({
  groupName,
  integration: integration + LOG_SUFFIX,
  index,
});

/** Returns the integration that a log entry was sent to, also for an escalation. */
export const sentTo = ({ integration }: ReceiverRef): string => integration.replace(LOG_SUFFIX, '');
