/** The alerts that an unsaved rule would have now, and who would be notified of them. */
import { useQuery } from '@tanstack/react-query';
import { getPreview, type PreviewedReceiver } from '@tocsin/api';
import type { ReactElement } from 'react';
import { TextLink } from '../shared/controls.tsx';
import { Pending } from '../shared/page.tsx';
import { call, write } from '../shared/server.ts';
import { matchersOfLabels } from '../shared/view.ts';
import { counted, formatCount, withLocalTimes, type Labels } from '../shared/words.ts';
import { OWN_PACE } from './parts.tsx';
import { ownLabels } from './rule-words.ts';

/** The routes of each one take a request. */
const ALERTS_MAX = 8;

/** A rule as in a rule file. */
export interface WrittenRule {
  readonly alert: string;
  readonly expr: string;
  readonly for: string;
  readonly labels: Labels;
  readonly annotations: Labels;
}

interface TriedAlert {
  readonly labels: Labels;
  readonly annotations: Labels;
}

/** A trial is recorded in the audit trail, so it only runs on request. */
const ON_REQUEST = { refetchInterval: false, refetchOnWindowFocus: false, gcTime: 0, ...OWN_PACE } as const;

export function Trial({ rule }: { readonly rule: WrittenRule }): ReactElement {
  const { data: alerts, error } = useQuery({
    queryKey: ['trial', rule],
    queryFn: () => write<readonly TriedAlert[]>('POST', '/api/v1/rule/test/prometheus', rule),
    ...ON_REQUEST,
  });
  if (alerts === undefined || error !== null) return <Pending what="the alerts" error={error} />;
  const fixed = Object.entries(rule.labels).filter(([, value]) => !value.includes('{{'));
  const example = { labels: { alertname: rule.alert, ...Object.fromEntries(fixed) }, annotations: {} };
  return (
    <section className="card rule-trial" aria-label="Alerts that would fire">
      <h2>
        {alerts.length === 0 ? 'No alert would fire now' : `${counted(alerts.length, 'alert')} would fire`}{' '}
        <span>
          {alerts.length === 0
            ? 'With only the labels of the rule:'
            : /^0[a-z]*$/.test(rule.for)
              ? 'now'
              : `if this lasts for ${rule.for}`}
        </span>
      </h2>
      <ul>
        {(alerts.length === 0 ? [example] : alerts.slice(0, ALERTS_MAX)).map((alert) => (
          <Row key={JSON.stringify(alert.labels)} alert={alert} />
        ))}
        {alerts.length > ALERTS_MAX && (
          <li className="dim">
            {formatCount(alerts.length - ALERTS_MAX)} more, which may go to other receivers.
          </li>
        )}
      </ul>
    </section>
  );
}

function Row({ alert: { annotations, labels } }: { readonly alert: TriedAlert }): ReactElement {
  const { data, error } = useQuery({
    queryKey: ['trial', 'routes', labels],
    queryFn: () => call(getPreview, { labels: matchersOfLabels(labels), for: '1h' }),
    ...ON_REQUEST,
  });
  return (
    <li>
      <p className="mono">{ownLabels(labels) || labels['alertname']}</p>
      {annotations['summary'] && <p className="dim">{annotations['summary']}</p>}
      {error !== null && <p className="bad">Cannot tell who would be notified: {error.message}</p>}
      {data?.receivers.map((route) => (
        <p key={route.routeId + route.receiver}>
          → <b>{route.receiver}</b> {outlookOf(route, data.at)}{' '}
          <TextLink
            target="_blank"
            href={`/lab?labels=${encodeURIComponent(matchersOfLabels(labels).join('\n'))}`}
          >
            Why?
          </TextLink>
        </p>
      ))}
    </li>
  );
}

function outlookOf({ isFallback, outcome, steps: [first] }: PreviewedReceiver, now: string): string {
  if (outcome === 'no-integration') return 'would not be notified: it has no integration.';
  if (first === undefined) return 'would not be notified at first.';
  if (first.kind === 'suppressed') return `would not be notified now: ${withLocalTimes(first.reason, now)}.`;
  return isFallback ? 'would be notified if nobody acknowledges.' : 'would be notified.';
}
