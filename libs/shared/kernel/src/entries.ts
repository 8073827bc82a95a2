/** The entries of the ledger and of the state history, as `AppendOnlyStore` keeps them. */
import type { WallMs } from './seams.ts';

/** One attempt to notify an integration, recorded by the replica that made it. It never changes. */
export interface LedgerAttempt {
  readonly tenant: string;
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
export interface LedgerMessage extends LedgerAttempt {
  readonly text: string;
}

/** Besides attempts, the ledger stores lines of text about these topics. They are written often and read seldom. */
export type LedgerTopic = 'decisions' | 'episodes' | 'receivers';

/** A batch of lines is one entry, because an entry for each alert would cost more than receiving the alert. */
export interface LedgerLines {
  readonly tenant: string;
  /** When the lines were handed to the store. */
  readonly at: WallMs;
  /** JSON without line breaks, oldest first. */
  readonly lines: readonly string[];
}

/** A state change of an alert instance. Entries never change after they are written. */
export interface HistoryEntry {
  readonly tenant: string;
  /** The evaluation time, which is the same on every scheduler that evaluates the rule. */
  readonly at: WallMs;
  readonly ruleUid: string;
  /** The hash of the labels of the instance. */
  readonly fingerprint: string;
  /** The state before, with its reason, such as `Alerting (NoData)`. */
  readonly previous: string;
  readonly current: string;
  /** Empty if there is none. */
  readonly dashboardUid: string;
  /** 0 if there is none. */
  readonly panelId: number;
  readonly labels: Readonly<Record<string, string>>;
  /** The name of the scheduler that saw the change. */
  readonly scheduler: string;
  /** JSON objects that the store returns unchanged. */
  readonly line: string;
  readonly stream: string;
}

export interface HistoryRecord extends Pick<HistoryEntry, 'at' | 'line' | 'stream'> {
  /** The schedulers that saw the change. */
  readonly schedulers: readonly string[];
}
