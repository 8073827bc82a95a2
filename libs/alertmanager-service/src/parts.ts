import type { ClusterPort, ServiceLinks } from '@tocsin/cluster';
import type { NotifyRequest } from '@tocsin/contracts';
import type { LedgerStore, Random, RpcLink, Seams, StateStore, Tracer } from '@tocsin/kernel';
import type { EventLog } from '@tocsin/model';
import type { ReadDocument } from '@tocsin/settings';
import type { EncryptedStorage } from './contact-points/contact-points.ts';
import type { WrittenConfiguration } from './checked-configuration.ts';
import type { AlertMemory } from './memory/alert-memory.ts';
import type { ReceiversDns } from './notification/receivers-discovery.ts';
import type { RecorderPorts } from './recorder/event-recorder.ts';
import type { RoutingStorage } from './routing/stored-routing.ts';
import type { AlertmanagerSettings } from './settings.ts';
import type { TenantAlertmanager } from './tenant.ts';
import type { TenantSource } from './tenants/tenant-source.ts';

export interface BuiltMessage {
  readonly text: string;
  /** Templates that failed, or why there is no text. */
  readonly problems: readonly string[];
}

export interface TemplateFile {
  readonly name: string;
  readonly text: string;
}

/**
 * Everything that an alertmanager needs from outside. The app provides it with Node.js, the simulator with
 * virtual parts.
 */
export interface AlertmanagerParts extends Seams {
  readonly random: Random;
  readonly tracer: Tracer;
  readonly settings: AlertmanagerSettings;
  readonly store: StateStore;
  /** The limit for alerts, which the `AlertCollector` of the store must share. If absent, there is none. */
  readonly alertMemory?: AlertMemory;
  /** Remembers every attempt to notify. If absent, they are not recorded. */
  readonly ledger?: LedgerStore;
  /** Other replicas use the same store, so each regularly writes a row to it. */
  readonly isStoreShared?: boolean;
  readonly cluster: ClusterPort;
  /** One link for each receivers replica, or one to the receivers in this process if none is configured. */
  readonly receivers: readonly RpcLink[];
  /** Names that stand for further receivers replicas. Absent if there are none. */
  readonly receiversDns?: ReceiversDns;
  /** State of the connections to schedulers and receivers, for `tocsin doctor`. Absent if it is unknown. */
  readonly serviceLinks?: ServiceLinks;
  /** Stores all decisions, and answers `/api/v2/tocsin/events`. */
  readonly events: EventLog;
  /**
   * Prepares tracing with the `tracing` section, which is undefined if there is none. The returned function
   * switches to it. Rejects with AppError. If absent, the section has no effect.
   */
  readonly prepareTracing?: (section: unknown) => Promise<() => void>;
  /** How the event recorder writes. Absent without `--enable-feature=event-recorder`. */
  readonly recorder?: RecorderPorts;
  /** Reads `--config.file` together with provisioned files. */
  readonly readConfiguration: () => Promise<WrittenConfiguration>;
  /** Stores contact points that people edit. If absent, they cannot be edited. */
  readonly contactPoints?: EncryptedStorage;
  /** Stores the routing of tenants that the API owns. If absent, files own all of them. Needs `contactPoints`. */
  readonly routing?: RoutingStorage;
  /** Called when the configuration of a tenant was removed. */
  readonly onTenantGone?: (tenant: TenantAlertmanager) => void;
  /** The folder `--tenants.path`. If absent, there is only the default tenant, which gets every request. */
  readonly tenants?: TenantSource;
  readonly readDocument: ReadDocument;
  /** Environment variables that configurations refer to as `${NAME}`. */
  readonly environment?: (name: string) => string | undefined;
  /** Reads the files that match `templates:`, relative to the folder of the configuration. */
  readonly readTemplates: (globs: readonly string[]) => Promise<readonly TemplateFile[]>;
  /** Reads the file with `alert_relabel_configs`. Absent if there is none. */
  readonly readRelabelConfig?: () => Promise<string>;
  /** Reads a file that contains a secret of a receiver. Rejects with AppError that names the path. */
  readonly readSecret: (path: string) => Promise<string>;
  /** Builds a message without sending it. If absent, predictions contain no texts. */
  readonly buildMessage?: (
    integration: string,
    settingsJson: string,
    request: NotifyRequest,
  ) => Promise<BuiltMessage>;
  /** Returns what a receivers replica would refuse in these settings, or undefined if they are valid. */
  readonly settingsMistake: (integration: string, settingsJson: string) => string | undefined;
  /**
   * Returns what would go wrong in every notification with these settings, which are valid and name no files. If
   * absent, this is not checked.
   */
  readonly settingsWarnings?: (
    integration: string,
    settingsJson: string,
    sendResolved: boolean,
  ) => Promise<readonly string[]>;
}
