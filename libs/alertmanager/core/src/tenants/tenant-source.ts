/** Provides the configurations of tenants. */
import type { Tenant } from '@tocsin/model';
import type { AlertmanagerParts } from '../parts.ts';
import type { WrittenConfiguration } from '../configuration/written-configuration.ts';

export interface TenantFile {
  /** The name of the file, which was not checked yet. */
  readonly tenant: Tenant;
  /** For error messages. */
  readonly path: string;
  /** Rejects with AppError naming the path. */
  readonly read: () => Promise<WrittenConfiguration>;
}

export interface TenantSource {
  /** Folder for relative paths in the configurations. */
  readonly folder: string;
  /** Returns the files sorted by name. Rejects with AppError if the folder cannot be read. */
  readonly list: () => Promise<readonly TenantFile[]>;
  /** Like `AlertmanagerParts.readTemplates`, but relative to this folder. */
  readonly readTemplates: AlertmanagerParts['readTemplates'];
  /** Reads `--tenants.limits-file`. Absent if the flag is not set. */
  readonly readLimits?: () => Promise<string>;
}
