/** An integration of a receiver, after its settings have been read. */
import type { FileSetting } from '@tocsin/config-files';
import type { JsonValue } from '@tocsin/settings';

export interface IntegrationConfig {
  /** Selects the code: `webhook` and so on, or `grafana/webhook` for the types of contact points in Grafana. */
  readonly type: string;
  /** The name in the notification log and in metrics: `webhook` in both cases. */
  readonly integration: string;
  /** Counts the integrations with this name in the receiver, from 0. */
  readonly index: number;
  /** Where the integration is written below the receiver. */
  readonly place: readonly [list: string, position: number];
  readonly sendResolved: boolean;
  /** Tocsin only: also sends the end of alerts that were silenced, inhibited or muted after a notification. */
  readonly sendResolvedWhenSuppressed?: true;
  /** Set if a tenant has written it through the API. */
  readonly isRestricted?: true;
  /** All other settings, with global values filled in and secrets readable. */
  readonly settings: JsonValue;
  /** The settings that name files. The receivers service gets the content of these files. */
  readonly files: readonly FileSetting[];
}
