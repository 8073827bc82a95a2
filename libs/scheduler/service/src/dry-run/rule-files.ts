/** Loads all kinds of rule files for `tocsin rules`. All rules query the same data source. */
import { isProvisioningFile } from '@tocsin/config-files';
import { EXPRESSION_SOURCE } from '@tocsin/scheduler-evaluation';
import { loadProvisioningFile, loadRuleFile } from '../rules/loaded-file.ts';
import type { FileDeps, FileText, LoadedFile } from '../rules/loaded-file.ts';
import type { LoadedSource } from '../rules/rule-set.ts';

/**
 * Loads rule files of Prometheus, Mimir and vmalert, and provisioning files of Grafana. The result contains
 * any problems.
 */
export function loadFileFor(
  source: LoadedSource,
  given: { readonly file: string; readonly text: FileText },
  deps: FileDeps,
): LoadedFile {
  if (typeof given.text !== 'string' || !isProvisioning(given.text, deps))
    return loadRuleFile(given, source, deps, undefined);
  return loadProvisioningFile(
    given,
    ({ rules }) =>
      new Map(
        rules
          .flatMap(({ data }) => data.map(({ dataSourceUid }) => dataSourceUid))
          .filter((uid) => uid !== EXPRESSION_SOURCE)
          .map((uid) => [uid, source]),
      ),
    deps,
    undefined,
  );
}

/** Whether it is a provisioning file of Grafana. */
export function isProvisioning(text: string, { readDocument }: Pick<FileDeps, 'readDocument'>): boolean {
  try {
    return isProvisioningFile(readDocument(text));
  } catch {
    return false;
  }
}
