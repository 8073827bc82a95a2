/** Decides which decision events match a filter. All stores of events use this. */
import type { AlertHash, Fingerprint } from './label-set.ts';
import type { Decision, DecisionEvent, EventFilter, StoryFilter } from './event.ts';

export function eventMatches(event: DecisionEvent, filter: EventFilter): boolean {
  const { decision } = event;
  const { tenant, type, fingerprint, groupKey, notificationId, story, until } = filter;
  if (until !== undefined && event.at > until) return false;
  if (tenant !== undefined && event.tenant !== tenant) return false;
  if (type !== undefined && decision.type !== type) return false;
  if (fingerprint !== undefined && !isAboutAlert(decision, fingerprint)) return false;
  if (groupKey !== undefined && !isAboutGroup(decision, groupKey)) return false;
  if (story !== undefined && !isInStory(decision, story)) return false;
  if (filter.isWanted?.(decision) === false) return false;
  return (
    notificationId === undefined ||
    ('notificationId' in decision && decision.notificationId === notificationId)
  );
}

function isAboutAlert(decision: Decision, fingerprint: Fingerprint): boolean {
  if ('alerts' in decision) return decision.alerts.includes(fingerprint);
  return 'fingerprint' in decision && decision.fingerprint === fingerprint;
}

function isAboutGroup(decision: Decision, groupKey: string): boolean {
  if ('groupKey' in decision) return decision.groupKey === groupKey;
  if (decision.type === 'dropped-at-limit') return decision.what === groupKey;
  return decision.type === 'alert-routed' && decision.routes.some((route) => route.groupKey === groupKey);
}

function isInStory(decision: Decision, { fingerprint, hash, groupKeys, silences }: StoryFilter): boolean {
  switch (decision.type) {
    case 'configuration-loaded':
    case 'configuration-refused':
    case 'gate-opened':
      return true;
    case 'silence-changed':
      return silences.has(decision.silence);
    case 'dropped-at-limit':
      return groupKeys.has(decision.what);
    case 'group-created':
    case 'group-gone':
    case 'muted':
    case 'waited-for-turn':
    case 'waits-for-destination':
    case 'flush-ended-early':
      return groupKeys.has(decision.groupKey);
    case 'deduplicated':
    case 'attempted':
    case 'delivered':
    case 'gave-up':
    case 'dead-letter':
    case 'resolved-not-sent':
    case 'resolve-delayed':
    case 'notified-elsewhere':
      return groupKeys.has(decision.groupKey) && concerns(decision, hash);
    default:
      return isAboutAlert(decision, fingerprint);
  }
}

/** True if the alert was in a message, or in one that was deliberately not sent. */
const concerns = (
  {
    firing = [],
    resolved = [],
  }: { readonly firing?: readonly AlertHash[]; readonly resolved?: readonly AlertHash[] },
  hash: AlertHash,
): boolean => firing.includes(hash) || resolved.includes(hash);
