import type { WallMs } from './seams.ts';

/** One attempt to notify an integration, recorded by the replica that made it. It never changes. */
export interface LedgerAttempt {
  /** When the answer arrived, or the attempt was given up. */
  readonly at: WallMs;
  /** Replicas that send the same notification use the same ID. */
  readonly notificationId: string;
  readonly replica: string;
  /** Counts the attempts of this replica in one flush, from 1. */
  readonly attempt: number;
  readonly receiver: string;
  /** Such as `slack`. */
  readonly integration: string;
  /** Counts the integrations with this name in the receiver, from 0. */
  readonly index: number;
  readonly groupKey: string;
  /** The labels of the group, for people. */
  readonly groupLabels: Readonly<Record<string, string>>;
  /** Why people were notified, such as `first notification`. */
  readonly reason: string;
  readonly status: 'delivered' | 'retry' | 'failed';
  /** The HTTP status, or 0 if there was none. */
  readonly statusCode: number;
  readonly latencyMs: number;
  /** In the terms of Alertmanager, such as `clientError`. For a delivery, it is empty or `unconfirmed`. */
  readonly failure: string;
  readonly error: string;
  /** Empty when tracing is off. */
  readonly traceId: string;
  /** Number of alerts in the message. */
  readonly firing: number;
  readonly resolved: number;
  /** The fingerprints of the first 1,000 of them. */
  readonly fingerprints: readonly string[];
  /** If the message was a digest, the number of notifications in it. */
  readonly digestOf?: number;
  /** Nothing was sent, because the receivers had already delivered this notification for another replica. */
  readonly isRepeat?: true;
}

/** The message of an attempt as it was sent, with masked secrets. */
export interface LedgerMessage {
  readonly attempt: LedgerAttempt;
  readonly text: string;
}

export interface LedgerQuery {
  /** The first and the last time, both inclusive. */
  readonly from: WallMs;
  readonly to: WallMs;
  /** Maximum number of attempts. */
  readonly limit: number;
  /** An ID, or its beginning. This and the following fields match everything if they are undefined. */
  readonly notificationId?: string | undefined;
  readonly receiver?: string | undefined;
  readonly fingerprint?: string | undefined;
}

/** Besides attempts, the ledger stores lines of text about these topics. They are written often and read seldom. */
export type LedgerTopic = 'decisions' | 'episodes' | 'receivers';

export interface LedgerLines {
  readonly topic: LedgerTopic;
  /** When the lines were handed to the store. */
  readonly at: WallMs;
  /** JSON without line breaks, oldest first. */
  readonly lines: readonly string[];
}

export interface LineSearch {
  readonly topic: LedgerTopic;
  /** Lines that were stored earlier may be left out. */
  readonly from: WallMs;
  /** A line must contain one of these texts. Every line contains the empty text. */
  readonly texts: readonly string[];
}

/**
 * Remembers every attempt to notify people. It is separate from `StateStore`, which loads everything at a start.
 * All methods reject with AppError: `unavailable` while the store is unreachable, `limit` if it is full.
 */
export interface LedgerStore {
  /** Stores all attempts or none. An attempt that is stored already is ignored. */
  append(tenant: string, attempts: readonly LedgerMessage[]): Promise<void>;
  /** Returns matching attempts, newest first. */
  query(tenant: string, query: LedgerQuery): Promise<readonly LedgerAttempt[]>;
  /** Returns the stored messages of a notification, newest first. `notificationId` may be its beginning. */
  messages(tenant: string, notificationId: string): Promise<readonly LedgerMessage[]>;
  /** Deletes attempts and messages of all tenants before these times. */
  dropBefore(attempts: WallMs, messages: WallMs): Promise<void>;
  appendLines(tenant: string, lines: LedgerLines): Promise<void>;
  /**
   * Returns matching lines in portions of a few megabytes at most, newest first. After a failed write, a line may be
   * incomplete or appear twice.
   */
  searchLines(tenant: string, search: LineSearch): AsyncIterable<readonly string[]>;
  /** Deletes lines of all tenants before this time. A store also deletes the oldest lines when it has too many. */
  dropLinesBefore(topic: LedgerTopic, at: WallMs): Promise<void>;
  close(): Promise<void>;
}
