/**
 * Turns discovered targets into the URLs that alerts are sent to, like Prometheus (tests/conformance/spec/rules.md 5.2).
 */
import { LabelSet, relabel } from '@tocsin/model';
import type { AlertmanagersConfig, TargetGroup } from './alerting-config.ts';

interface AlertmanagerUrls {
  readonly active: readonly string[];
  /** Excluded by `relabel_configs`. */
  readonly dropped: readonly string[];
}

export function alertmanagerUrls(
  groups: readonly TargetGroup[],
  { pathPrefix, relabelRules, scheme }: AlertmanagersConfig,
): AlertmanagerUrls {
  const active = new Set<string>();
  const dropped = new Set<string>();
  const path = `/${pathPrefix}/api/v2/alerts`.replaceAll(/\/{2,}/g, '/');
  for (const { labels, targets } of groups) {
    for (const target of targets) {
      const found = LabelSet.of([
        ['__scheme__', scheme],
        ['__alerts_path__', path],
        ...labels,
        ['__address__', target],
      ]);
      const kept = relabel(found, relabelRules);
      if (kept === undefined) dropped.add(urlOf(found));
      else active.add(urlOf(kept));
    }
  }
  return { active: [...active], dropped: [...dropped] };
}

const urlOf = (labels: LabelSet): string =>
  `${labels.get('__scheme__') ?? ''}://${labels.get('__address__') ?? ''}${labels.get('__alerts_path__') ?? ''}`;
