/** Applies Pushover's limits to messages of both Alertmanager and Grafana. */
import type { Message } from '../../define-integration.ts';
import { truncateCodePoints } from '../../truncate.ts';
import { codePoints, textWithin } from '../../message-size.ts';

export const PUSHOVER_URL = 'https://api.pushover.net/1/messages.json';

interface Texts {
  readonly title: string;
  readonly message: string;
  readonly url: string;
}

/** Pushover rejects messages without text. */
export const withinLimits = (job: Message, { title, message, url }: Texts): Texts => ({
  title: truncateCodePoints(title, 250),
  message: textWithin(job, codePoints(1024), message).trim() || '(no details)',
  url: truncateCodePoints(url, 512),
});

/** How often and for how long messages with priority 2 are repeated, in seconds. */
export const repetitionOf = (
  retry: number,
  expire: number,
): { readonly retry: string; readonly expire: string } => ({
  retry: String(Math.max(30, Math.floor(retry))),
  expire: String(Math.min(10_800, Math.floor(expire))),
});
