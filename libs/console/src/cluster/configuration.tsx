/** The configuration that runs, which may differ from the file, and why a reload was refused. */
import { getCluster, getConfiguration } from '@tocsin/api';
import type { ReactElement } from 'react';
import { copyText } from '../shared/clipboard.ts';
import { Button } from '../shared/controls.tsx';
import { PageHead, Pending } from '../shared/page.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { Time } from '../shared/time.tsx';
import { UpdateErrors } from '../shared/update-errors.tsx';

import { iso } from '../shared/words.ts';
import { ClusterTabs } from './tabs.tsx';

const EVERY = { refetchInterval: 15_000, meta: { isCostly: true } };

export function Configuration(): ReactElement {
  const { data, error } = useEndpoint(getConfiguration, {}, EVERY);
  const { findings = [] } = useEndpoint(getCluster, {}, EVERY).data ?? {};
  const yaml = data?.yaml;
  const time = (at: number): ReactElement => <Time at={iso(at)} now={iso(Date.now())} withSeconds />;
  const isRefused = data?.lastReload.isSuccessful === false;
  return (
    <div className="page">
      <PageHead
        title="Configuration"
        summary={
          data && (
            <>
              {data.replica} loaded it at {time(data.loadedAt)}
            </>
          )
        }
      >
        <ClusterTabs />
      </PageHead>
      <UpdateErrors of={{ 'the configuration': yaml === undefined ? null : error }} />
      {isRefused && (
        <div className="notice bad">
          <p>
            <b>The reload at {time(data.lastReload.at)} was refused.</b> The configuration below is still in
            use. Correct the file and reload; do not restart before that.
          </p>
          <pre className="code">{data.lastReload.error}</pre>
        </div>
      )}
      {findings
        .filter(({ check }) => check === 'configuration' || (check === 'configuration-invalid' && !isRefused))
        .map(({ check, fix, seen }) => (
          <p key={check} className="notice">
            <b>{seen.join('; ')}.</b> <span className="dim">{fix}</span>
          </p>
        ))}
      {data?.warnings.map((warning, index) => (
        <p key={index} className="notice">
          <b>Warning:</b> {warning}
        </p>
      ))}
      {yaml === undefined ? (
        <Pending what="the configuration" error={error} />
      ) : (
        <section className="list" aria-label="Running configuration">
          <div className="toolbar">
            <Button onClick={() => void copyText(yaml)}>Copy</Button>
            <span className="dim">Secrets are masked, so this text cannot replace the file.</span>
          </div>
          <pre className="code cluster-yaml">{yaml}</pre>
        </section>
      )}
    </div>
  );
}
