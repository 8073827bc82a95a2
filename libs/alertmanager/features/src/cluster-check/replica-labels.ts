/**
 * Finds alerts that arrive twice, because two Prometheus servers with the same rules each add a label with their own
 * name. The label `replica` is also used for the replicas of monitored systems, whose alerts are no duplicates. It
 * only counts if it behaves like an external label, which a server adds to all of its alerts.
 */
import { counted } from '@tocsin/doctor';
import type { Alert } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';

const AMBIGUOUS = 'replica';
/** These are the names that prometheus-operator, Thanos, Mimir and vmalert use or recommend. */
const NAMES = [
  AMBIGUOUS,
  'prometheus_replica',
  '__replica__',
  'rule_replica',
  'ruler_replica',
  'thanos_ruler_replica',
  'vmalert_replica',
];
/** Further alerts with such a label are ignored. */
const ALERTS_MAX = 10_000;
/** Servers behind one external URL cannot be told apart. Their pairs only count if this many rules have some. */
const RULES_MIN = 3;

const serverOf = (generatorUrl: string): string => generatorUrl.split('/', 3)[2] ?? '';

export class ReplicaLabels {
  /** The first alert for each label and set of other labels. */
  readonly #first = new Map<string, Alert>();
  readonly #pairs = new Map<string, { readonly label: string; readonly alerts: readonly [Alert, Alert] }>();
  /** The generator URLs of alerts without the ambiguous label. */
  readonly #withoutLabel = new Set<string>();

  /** To be called for each firing alert of one tenant. */
  add(alert: Alert): void {
    const { labels } = alert;
    if (labels.get(AMBIGUOUS) === undefined && this.#withoutLabel.size < ALERTS_MAX)
      this.#withoutLabel.add(alert.generatorUrl);
    for (const label of NAMES) {
      if (labels.get(label) === undefined) continue;
      const key = JSON.stringify([label, labels.pairs.filter(([name]) => name !== label)]);
      const first = this.#first.get(key);
      if (first !== undefined) this.#pairs.set(key, { label, alerts: [first, alert] });
      else if (this.#first.size < ALERTS_MAX) this.#first.set(key, alert);
    }
  }

  /** Returns one line for each label. */
  get lines(): readonly string[] {
    if (this.#pairs.size === 0) return [];
    const otherServers = new Set([...this.#withoutLabel].map(serverOf));
    return NAMES.flatMap((label) => {
      const all = [...this.#pairs.values()]
        .filter((pair) => pair.label === label)
        .map(({ alerts }) => alerts);
      const rules = new Set(all.map(([{ labels }]) => labels.get('alertname')));
      const pairs = all.filter(
        (pair) => label !== AMBIGUOUS || isFromTwoServers(pair, rules.size, otherServers),
      );
      const [example] = pairs.map(([{ labels }]) => labels.get('alertname') ?? '').sort(compareUtf8);
      if (example === undefined) return [];
      return [
        `${counted(pairs.length, 'pair')} of alerts, such as ${example}, with no difference but the label ${label}`,
      ];
    });
  }
}

/** `otherServers` have sent alerts without the label. */
function isFromTwoServers(pair: readonly Alert[], rules: number, otherServers: ReadonlySet<string>): boolean {
  const servers = pair.map(({ generatorUrl }) => serverOf(generatorUrl));
  if (servers.includes('')) return true;
  return (
    !servers.some((server) => otherServers.has(server)) && (servers[0] !== servers[1] || rules >= RULES_MIN)
  );
}
