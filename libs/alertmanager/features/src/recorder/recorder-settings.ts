/**
 * Converts the `event_recorder` section for the recorder. It was validated and completed with default values
 * when the configuration was loaded (sections/event-recorder.ts of alertmanager-config).
 */
import { AppError } from '@tocsin/kernel';
import { isRecord, parseDuration, type JsonValue } from '@tocsin/settings';

export type OutputSettings = StdoutSettings | FileSettings | WebhookSettings | NatsSettings;

interface StdoutSettings {
  readonly kind: 'stdout';
  /** Identifies the output in metrics and logs. */
  readonly name: string;
}
interface FileSettings {
  readonly kind: 'file';
  readonly name: string;
  readonly path: string;
}
/** How events are sent to a server. */
export interface RequestSettings {
  readonly name: string;
  readonly timeoutMs: number;
  readonly workers: number;
  readonly maxRetries: number;
  readonly retryBackoffMs: number;
  /** If absent, each event is sent in its own request. */
  readonly batch?: {
    readonly maxEvents: number;
    readonly maxBytes: number;
    readonly flushIntervalMs: number;
  };
}
interface WebhookSettings extends RequestSettings {
  readonly kind: 'webhook';
  /** May contain a secret. */
  readonly url: string;
  /** `http_config` as JSON; '' when not set. */
  readonly httpConfigJson: string;
}
export interface NatsSettings extends RequestSettings {
  readonly kind: 'nats';
  /** URLs, which may contain passwords. */
  readonly servers: readonly string[];
  /** The type of the event is added to it: `tocsin.events.notification`. */
  readonly subject: string;
  /** Path of a `.creds` file, or ''. */
  readonly credentialsFile: string;
}

/** Messages that wait for the confirmation of the stream at the same time. */
const NATS_WORKERS = 16;

/** Throws AppError `invalid` for outputs that are not supported. */
export function outputSettings(section: JsonValue | undefined): readonly OutputSettings[] {
  if (section === undefined) return [];
  if (listOf(section, 'kafka_outputs').length > 0) {
    throw AppError.invalid(
      'event_recorder.kafka_outputs: Kafka is not supported; use nats_outputs, webhook_outputs or file_outputs, or start without --enable-feature=event-recorder',
    );
  }
  return [
    ...listOf(section, 'file_outputs').map((output): OutputSettings => {
      const path = textOf(output, 'path');
      return { kind: 'file', name: `file:${path}`, path };
    }),
    ...listOf(section, 'webhook_outputs').map(webhookSettings),
    ...listOf(section, 'nats_outputs').map((output, index): OutputSettings => ({
      kind: 'nats',
      name: `nats:${index}`,
      servers: listOf(output, 'servers').filter((server) => typeof server === 'string'),
      subject: textOf(output, 'subject'),
      credentialsFile: textOf(output, 'credentials_file'),
      timeoutMs: millisOf(output, 'timeout'),
      workers: NATS_WORKERS,
      maxRetries: countOf(output, 'max_retries'),
      retryBackoffMs: millisOf(output, 'retry_backoff'),
    })),
    // Several stdout outputs would write to the same stream.
    ...listOf(section, 'stdout_outputs')
      .slice(0, 1)
      .map((): OutputSettings => ({ kind: 'stdout', name: 'stdout' })),
  ];
}

function webhookSettings(output: JsonValue, index: number): WebhookSettings {
  const httpConfig = fieldOf(output, 'http_config');
  return {
    kind: 'webhook',
    name: `webhook:${index}`,
    url: textOf(output, 'url'),
    httpConfigJson: httpConfig === undefined ? '' : JSON.stringify(httpConfig),
    timeoutMs: millisOf(output, 'timeout'),
    workers: countOf(output, 'workers'),
    maxRetries: countOf(output, 'max_retries'),
    retryBackoffMs: millisOf(output, 'retry_backoff'),
    ...(fieldOf(output, 'batch') === true
      ? {
          batch: {
            maxEvents: Math.max(1, countOf(output, 'batch_max_events')),
            maxBytes: countOf(output, 'batch_max_bytes'),
            flushIntervalMs: millisOf(output, 'batch_flush_interval'),
          },
        }
      : {}),
  };
}

const fieldOf = (value: JsonValue, key: string): JsonValue | undefined =>
  isRecord(value) ? value[key] : undefined;

function listOf(value: JsonValue, key: string): readonly JsonValue[] {
  const list = fieldOf(value, key);
  return Array.isArray(list) ? (list as readonly JsonValue[]) : [];
}

function textOf(value: JsonValue, key: string): string {
  const text = fieldOf(value, key);
  return typeof text === 'string' ? text : '';
}

function countOf(value: JsonValue, key: string): number {
  const count = fieldOf(value, key);
  return typeof count === 'number' ? count : 0;
}

function millisOf(value: JsonValue, key: string): number {
  const text = textOf(value, key);
  return text === '' ? 0 : parseDuration(text);
}
