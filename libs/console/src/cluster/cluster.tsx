/** Whether the cluster is healthy, and who sends. */
import type { WholeCluster } from '@tocsin/alertmanager-http';
import type { ReactElement } from 'react';
import { PageHead, Pending } from '../shared/page.tsx';
import { useAnswer } from '../shared/queries.ts';
import { root } from '../shared/server.ts';
import { UpdateErrors } from '../shared/update-errors.tsx';
import { Charts } from './charts.tsx';
import { noticesOf, summaryOf } from './cluster-facts.ts';
import { Members } from './members.tsx';
import { Services } from './services.tsx';
import './cluster.css';

export function Cluster(): ReactElement {
  const { data, error } = useAnswer<WholeCluster>('cluster?replicas=all', { meta: { isCostly: true } });
  return (
    <div className="page">
      <PageHead title="Cluster" summary={data && summaryOf(data)}>
        <a className="button not-phone" href={`${root}plain/status`}>
          Running configuration
        </a>
      </PageHead>
      {data === undefined ? (
        <Pending what="the cluster" error={error} />
      ) : (
        <>
          <UpdateErrors of={{ 'the cluster': error }} />
          <Report {...data} />
        </>
      )}
    </div>
  );
}

/** Older releases and Prometheus Alertmanager report only their members. */
function Report({
  missingReplicas = [],
  now = Date.now(),
  replicas = [],
  ...report
}: WholeCluster): ReactElement {
  const cluster = { ...report, missingReplicas, replicas };
  return (
    <>
      {noticesOf(cluster, now).map(({ fix, text }) => (
        <p key={text} className="notice">
          <b>{text}.</b> <span className="dim">{fix}</span>
        </p>
      ))}
      <Members cluster={cluster} now={now} />
      {replicas.length > 0 && <Charts replicas={replicas} now={now} />}
      <Services replicas={replicas} now={now} />
    </>
  );
}
