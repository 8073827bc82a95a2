import type { ClusterPort } from '@tocsin/cluster-core';
import type { NotifyRequest } from '@tocsin/contracts';
import type { Random, RpcLink, Seams, StateStore, Tracer } from '@tocsin/kernel';
import type { EventLog, Tenant } from '@tocsin/model';
import type { JsonValue, ReadDocument } from '@tocsin/settings';
import type { FeatureSetting } from './configuration/feature-settings.ts';
import type { AlertMemory } from './memory/alert-memory.ts';
import type { ReceiversDns } from './notification/receivers-discovery.ts';
import type { AlertmanagerSettings } from './settings.ts';
import type { Hosting } from './tenants/hosting.ts';
import type { TenantFile, TenantSource } from './tenants/tenant-source.ts';
import type {
  CheckedConfiguration,
  TemplateFile,
  WrittenConfiguration,
} from './configuration/written-configuration.ts';

export interface BuiltMessage {
  readonly text: string;
  /** Templates that failed, or why there is no text. */
  readonly errors: readonly string[];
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
  /** Other replicas use the same store, so each regularly writes a row to it. */
  readonly isStoreShared?: boolean;
  readonly cluster: ClusterPort;
  /**
   * A replay is never late, never restarts and has no peers. It skips the work that only these need, which would take
   * most of its time. No decision may depend on this.
   */
  readonly isReplay?: boolean;
  /** A replay runs this configuration, and reads none. */
  readonly loadedConfiguration?: CheckedConfiguration;
  /** One link for each receivers replica, or one to the receivers in this process if none is configured. */
  readonly receivers: readonly RpcLink[];
  /** Names that stand for further receivers replicas. Absent if there are none. */
  readonly receiversDns?: ReceiversDns;
  /** State of the connections to schedulers and receivers, for `tocsin doctor`. Absent if it is unknown. */
  readonly serviceLinks?: { readonly errors: readonly string[] };
  /** Stores all decisions, and answers `/api/v2/tocsin/events`. */
  readonly events: EventLog;
  /**
   * Prepares tracing with the `tracing` section, which is undefined if there is none. The returned function
   * switches to it. Rejects with AppError. If absent, the section has no effect.
   */
  readonly prepareTracing?: (section: unknown) => Promise<() => void>;
  /** Throws AppError `invalid` for an invalid `event_recorder` in `--config.file`. If absent, it is not checked. */
  readonly checkRecorderSection?: (section: JsonValue | undefined) => void;
  /** The settings that the features honour. The core sets this. */
  readonly featureSettings?: readonly FeatureSetting[];
  /** Reads `--config.file` together with provisioned files. */
  readonly readConfiguration: () => Promise<WrittenConfiguration>;
  /** Configurations that change without a reload of all files. Absent if there are none. */
  readonly edits?: {
    /** Returns the tenants whose configuration has changed since the last call. */
    takeChanged(): readonly Tenant[];
    /** Returns undefined if the tenant has no configuration any more. */
    sourceOf(tenant: Tenant): TenantFile | undefined;
  };
  /** The folder `--tenants.path`. If absent, there is only the default tenant, which gets every request. */
  readonly tenants?: TenantSource;
  /** If absent, this cluster runs all tenants. */
  readonly hosting?: Hosting;
  readonly readDocument: ReadDocument;
  /** Environment variables that configurations refer to as `${NAME}`. */
  readonly environment?: (name: string) => string | undefined;
  /** Tells whether the firewall for tenants blocks all addresses of a host. If absent, only receivers find out. */
  readonly isBlockedForTenants?: ((host: string) => Promise<boolean>) | undefined;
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
  readonly settingsError: (integration: string, settingsJson: string) => string | undefined;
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
