/** Answers of the Prometheus and Grafana APIs about alertmanagers (tests/conformance/spec/rules.md 5.3). */
import type { AlertmanagerLink, AlertmanagersChoice } from './alertmanager-link.ts';

export interface ShownAlertmanagers {
  readonly active: readonly AlertmanagerLink[];
  /** URLs that relabelling excludes. */
  readonly dropped: readonly string[];
  readonly choice: AlertmanagersChoice;
}

const externalOf = ({ active }: ShownAlertmanagers): readonly AlertmanagerLink[] =>
  active.filter(({ kind }) => kind === 'external');

/** Prometheus' `/api/v1/alertmanagers`. */
export function alertmanagersJson({ active, dropped }: ShownAlertmanagers): string {
  return JSON.stringify({
    status: 'success',
    data: {
      activeAlertmanagers: active.map(({ target }) => ({ url: target })),
      droppedAlertmanagers: dropped.map((url) => ({ url })),
    },
  });
}

/** Grafana's `/api/v1/ngalert/alertmanagers`, which only shows external alertmanagers. */
export const externalAlertmanagersJson = (shown: ShownAlertmanagers): string =>
  alertmanagersJson({ ...shown, active: externalOf(shown) });

/** Grafana's `/api/v1/ngalert`. */
export const alertingStatusJson = (shown: ShownAlertmanagers): string =>
  JSON.stringify({
    alertmanagersChoice: shown.choice,
    numExternalAlertmanagers: externalOf(shown).length,
  });
