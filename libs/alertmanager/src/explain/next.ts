/**
 * Describes in one sentence what the next flush will do for an integration, and when it will be notified
 * next.
 */
import { isListed, type IntegrationConfig } from '@tocsin/alerting';
import type { Group } from '@tocsin/alertmanager-core';
import type { NextFacts } from '@tocsin/api';
import type { WallMs } from '@tocsin/kernel';
import { iso, isoOrNull, isResolvedAt, msOf, type Alert } from '@tocsin/model';
import type { ExplainContext } from './context.ts';
import { outlook, type Others } from './outlook.ts';
import { suppressionWords } from './suppression.ts';
import { named } from './words.ts';

/** The search for the next notification gives up after this many changes of mutes. */
const ITEMS_MAX = 20;
/** Later notifications are not reported. */
const AHEAD_MAX_MS = 8 * 24 * 3_600_000;

export function nextOf(
  { tenant, at }: ExplainContext,
  group: Group,
  alert: Alert,
  config: IntegrationConfig,
  others: Others,
): NextFacts {
  const { integration, index, sendResolved } = config;
  const isResolved = isResolvedAt(alert, at);
  const { items } = outlook(
    tenant,
    {
      route: group.route,
      group,
      labels: alert.labels,
      resolvesAt: isResolved ? msOf(alert.endsAt) : undefined,
      now: at,
      until: at + AHEAD_MAX_MS,
      itemsMax: ITEMS_MAX,
      others,
    },
    (name, place) => name === integration && place === index,
  );
  const { nextFlushAt } = group;
  const message = items.find((item) => item.kind === 'notification');
  const held = items.find((item) => item.kind === 'suppressed' && item.at === nextFlushAt);
  const ref = { groupName: group.route.receiver, integration, index };
  const receiver = named(ref);
  const head = nextFlushWords(tenant.isGateOpen, group);
  const facts = (text: string): NextFacts => ({
    flushAt: iso(nextFlushAt),
    wouldSend: message?.at === nextFlushAt,
    sendsAt: isoOrNull(message?.at),
    reason: message?.reason ?? 'none',
    text,
  });
  const cell = message?.reason === 'all alerts resolved' ? tenant.otherCell?.awaitedCell : undefined;
  if (cell !== undefined && isResolved) {
    const text = `${head}: would not send to ${receiver} unless cell ${cell} answers.`;
    return { ...facts(text), wouldSend: false, sendsAt: null };
  }
  if (message?.at === nextFlushAt) return facts(`${head}: would send to ${receiver} (${message.reason}).`);
  const earlier = tenant.running.earlierRoutes?.notifying(alert.labels, group.route, config, at);
  if (earlier !== undefined)
    return facts(
      `${head}: would not send to ${receiver}: ${earlier.receiver} sends to the same destination.`,
    );
  if (held?.kind === 'suppressed') {
    const then =
      message === undefined ? '' : `; the check at ${iso(message.at)} would send (${message.reason})`;
    const why = suppressionWords(tenant, group.route, held.by, nextFlushAt, at);
    return facts(`${head}: would not send to ${receiver}: ${why}${then}.`);
  }
  if (isResolved && message !== undefined)
    return facts(
      `${head}: would not send to ${receiver} because of resolve_delay; the check at ${iso(message.at)} would send (${message.reason}).`,
    );
  if (isResolved) {
    const hasEnd = isListed(tenant.log.nflog.get(group.key, ref)?.resolved ?? [], alert.labels.hash);
    if (sendResolved && !hasEnd && group.collected?.fingerprints.has(alert.labels.fingerprint) === true)
      return facts(`${head}: ${receiver} only gets the end after a message that the alert was firing.`);
    const known = hasEnd ? 'it was already notified of the end' : 'nobody was notified that it was firing';
    const why = sendResolved ? known : 'send_resolved is false';
    return facts(`${head}: would not send to ${receiver}: ${why}.`);
  }
  return facts(`${head}: would not send to ${receiver}: nothing new${repeats(message?.at)}.`);
}

function nextFlushWords(
  isGateOpen: boolean,
  { flushes, lastFlushAt, flushingSince, nextFlushAt }: Group,
): string {
  if (!isGateOpen) return 'First check when this replica has started';
  if (flushingSince !== undefined) return `Next check after the current one, at ${iso(nextFlushAt)}`;
  return `${flushes === 0 && lastFlushAt === undefined ? 'First' : 'Next'} check at ${iso(nextFlushAt)}`;
}

const repeats = (at: WallMs | undefined): string =>
  at === undefined ? '' : `; next reminder at ${iso(at)} at the earliest`;
