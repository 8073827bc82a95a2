/** Phrases that several explanations use. */
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import { iso, msOf, type ReceiverRef } from '@tocsin/model';
import { sources } from './sources.ts';

/** `the group {alertname="Down"}`. A group key begins with the path of its route, which means nothing to people. */
export function groupWords(groupKey: string): string {
  const labels = /^\{\}(?:\/\{(?:[^"}]|"(?:[^"\\]|\\.)*")*\})*:(\{.+\})$/s.exec(groupKey)?.[1];
  return labels === undefined ? 'its group' : `the group ${labels}`;
}

/** `team by webhook`, `team by webhook[1]`. */
export const named = ({ groupName, integration, index }: ReceiverRef): string =>
  `${groupName} by ${integration}${index === 0 ? '' : `[${index}]`}`;

/** `3f2… (alice: maintenance) until …`. */
export function silenceWords(tenant: Pick<TenantAlertmanager, 'hooks' | 'log'>, id: string): string {
  const silence = tenant.log.silences.get(id);
  if (silence === undefined) return id;
  const { isUntilResolved = false, latestEnd } = sources.of(tenant).behaviourOf(silence);
  const latest = latestEnd === undefined ? '' : `, at most until ${iso(latestEnd)}`;
  const end = isUntilResolved ? `it is resolved${latest}` : iso(msOf(silence.endsAt));
  return `${id} (${silence.createdBy}: ${silence.comment}) until ${end}`;
}

/** Describes a failure within a sentence: `HTTP 500: no such channel`. Its category is only shown if nothing else is known. */
export function failureWords(failure: string, statusCode: number, error: string): string {
  const http = statusCode === 0 || error.includes(`status code ${statusCode}`) ? '' : `HTTP ${statusCode}`;
  const category = failure.replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  return [http, error].filter((each) => each !== '').join(': ') || category || 'no reason is known';
}

interface Delivered {
  readonly attempts: number;
  readonly digestOf?: number;
  readonly warning?: string;
  readonly isUnconfirmed?: true;
}

/** `delivered on attempt 1`, `delivered in a digest of 57 notifications`. */
export function deliveredWords({ attempts, digestOf, isUnconfirmed, warning }: Delivered): string {
  const how = digestOf === undefined ? `on attempt ${attempts}` : `in a digest of ${digestOf} notifications`;
  return isUnconfirmed === true
    ? `sent ${how}, but unconfirmed: ${warning}`
    : `delivered ${how}${warningWords(warning)}`;
}

/** Empty if everything was delivered as configured. */
export const warningWords = (warning: string | undefined): string =>
  warning === undefined ? '' : `, but with a warning: ${warning}`;
