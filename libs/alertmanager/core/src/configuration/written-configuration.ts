import type { ComposedConfiguration, Configuration } from '@tocsin/alertmanager-config';
import type { DocNode } from '@tocsin/settings';
import type { TemplateSet } from '@tocsin/templates';

export interface TemplateFile {
  readonly name: string;
  readonly text: string;
}

/** The text of a file, or a configuration composed from several sources. */
export type WrittenConfiguration = string | ComposedConfiguration;

/** A valid configuration, with the templates from its files. */
export interface CheckedConfiguration extends Configuration {
  readonly templateSet: TemplateSet;
  /** The files that define the templates. */
  readonly templateFiles: readonly TemplateFile[];
  /** Parts of provisioning files that were left out, or replaced, because of an error. */
  readonly brokenParts: readonly string[];
  /** The document from which it was loaded, if there are provisioning files. */
  readonly provisioned?: DocNode;
}

export const writtenText = (written: WrittenConfiguration): string =>
  typeof written === 'string' ? written : written.text;
