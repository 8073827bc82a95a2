import { getEpisodes, type SentNotification } from '@tocsin/api';
import type { ReactElement } from 'react';
import { TextLink } from '../shared/controls.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { matchersOfLabels } from '../shared/view.ts';
import { counted } from '../shared/words.ts';

const SHOWN_MAX = 100;

/** Links to the alerts of a notification. The ledger has only their fingerprints, so the labels come from episodes. */
export function SentAlerts({ sent }: { readonly sent: SentNotification }): ReactElement {
  const { at, fingerprints, groupLabels } = sent;
  const { data, isPending } = useEndpoint(
    getEpisodes,
    { filter: matchersOfLabels(groupLabels), to: at, limit: 500 },
    { refetchInterval: false, meta: { isCostly: true } },
  );
  const labelsOf = new Map(data?.episodes.map(({ fingerprint, labels }) => [fingerprint, labels]));
  const nameOf = (fingerprint: string): string =>
    Object.entries(labelsOf.get(fingerprint) ?? { fingerprint })
      .filter(([name]) => !Object.hasOwn(groupLabels, name) && !name.startsWith('__'))
      .map((pair) => pair.join('='))
      .join(' ') ||
    (groupLabels['alertname'] ?? fingerprint);
  const count = sent.firing + sent.resolved;
  return (
    <details className="sent-alerts" open={count <= 3}>
      <summary>
        {counted(count, 'alert')}
        {count > SHOWN_MAX && `, the first ${SHOWN_MAX}`}
      </summary>
      <ul className="mono" aria-busy={isPending}>
        {fingerprints.slice(0, SHOWN_MAX).map((fingerprint) => (
          <li key={fingerprint}>
            <TextLink href={`/alerts/${fingerprint}`}>{nameOf(fingerprint)}</TextLink>
          </li>
        ))}
      </ul>
    </details>
  );
}
