/**
 * Records the message of a notification as it was sent, so that people can look at it later. If an integration makes
 * several requests, the longest one contains the message.
 */
import { Secret, type Setting } from '@tocsin/config-files';
import { masked } from '@tocsin/http-client';
import type { SendContext } from './integration.ts';
import { goJsonString } from './go-json.ts';

const MESSAGE_CHARS_MAX = 16 * 1024;

export class SentMessage {
  #text = '';

  add(text: string): void {
    if (text.length > this.#text.length) this.#text = text;
  }

  /** Returns a context that records emails and MQTT messages. Integrations report HTTP requests themselves. */
  recorded(context: SendContext): SendContext {
    const { mail, mqtt } = context;
    return {
      ...context,
      mail: mail && {
        send: (email) => {
          this.add(email.message);
          return mail.send(email);
        },
      },
      mqtt: mqtt && {
        publish: (message) => {
          this.add(message.payload);
          return mqtt.publish(message);
        },
      },
    };
  }

  /** The beginning of the message, without secrets. Pass all `spellings` of each secret. */
  text(secrets: readonly string[]): string {
    if (this.#text === '') return '';
    // Masks before cutting, because a secret that is cut in half would not be found.
    return masked(this.#text, secrets).slice(0, MESSAGE_CHARS_MAX);
  }
}

/** All secrets in the settings of an integration. */
export function secretsIn(setting: Setting): readonly string[] {
  if (setting instanceof Secret) return [setting.clear];
  if (Array.isArray(setting)) return (setting as readonly Setting[]).flatMap(secretsIn);
  return setting instanceof Map
    ? [...(setting as ReadonlyMap<string, Setting>).values()].flatMap(secretsIn)
    : [];
}

/** A secret may be part of JSON or of a form. */
export const spellings = (secret: string): readonly string[] => [
  ...new Set([
    secret,
    JSON.stringify(secret).slice(1, -1),
    goJsonString(secret).slice(1, -1),
    encodeURIComponent(secret),
  ]),
];
