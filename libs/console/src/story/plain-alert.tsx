/** Shows an alert of a Prometheus Alertmanager, which explains nothing, and cannot be asked for a single alert. */
import type { ShownAlert } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Link, useLocation } from 'wouter';
import { TextButton, TextLink } from '../shared/controls.tsx';
import { useKeys } from '../shared/keys.ts';
import { Blank, Pending } from '../shared/page.tsx';
import { useAnswer } from '../shared/queries.ts';
import { Time } from '../shared/time.tsx';
import { UpdateErrors } from '../shared/update-errors.tsx';
import { useTitle } from '../shared/use-title.ts';
import { useListAddress } from '../shared/use-view.ts';
import { matchersOfLabels } from '../shared/view.ts';
import { editSilence, useSilenceTarget } from '../silences/open.ts';
import { AlertActions, AlertPanels, AlertText, Fact, type Shown } from './alert-parts.tsx';

export function PlainAlert({ fingerprint }: { readonly fingerprint: string }): ReactElement {
  const [, navigate] = useLocation();
  const list = useListAddress();
  const { data, dataUpdatedAt, error } = useAnswer<readonly ShownAlert[]>('/api/v2/alerts', {
    refetchInterval: 30_000,
  });
  const find = (wanted: string): ShownAlert | undefined => data?.find((each) => each.fingerprint === wanted);
  const found = find(fingerprint);
  const name = found?.labels['alertname'] ?? 'Alert';
  useKeys({ Escape: () => navigate(list) });
  useSilenceTarget(() => [matchersOfLabels(found?.labels ?? {})]);
  useTitle(name);
  if (found === undefined)
    return (
      <div className="page">
        {data === undefined ? (
          <Pending what="this alert" error={error} />
        ) : (
          <Blank title="This alert is not firing">Prometheus Alertmanager keeps no history.</Blank>
        )}
      </div>
    );
  const alert: Shown = { ...found, state: 'firing', source: found.generatorURL ?? null };
  const at = new Date(dataUpdatedAt).toISOString();
  return (
    <div className="story">
      <p className="crumbs">
        <Link href={list}>Now</Link> / one alert
      </p>
      <h1>
        {name}
        <span>
          firing since <Time at={found.startsAt} now={at} />
        </span>
      </h1>
      <AlertText alert={alert}>
        <AlertActions alert={alert} />
      </AlertText>
      <UpdateErrors of={{ 'this alert': error }} />
      <AlertPanels alert={alert} at={at}>
        {found.status.inhibitedBy.map((id) => (
          <Fact key={id} name="Inhibited by">
            <TextLink href={`/alerts/${id}`}>{find(id)?.labels['alertname'] ?? id}</TextLink>
          </Fact>
        ))}
        {found.status.silencedBy.map((id) => (
          <Fact key={id} name="Silenced by">
            <TextButton onClick={() => editSilence(id)}>{id}</TextButton>
          </Fact>
        ))}
        <Fact name="Notifications">Prometheus Alertmanager does not report who was notified.</Fact>
      </AlertPanels>
    </div>
  );
}
