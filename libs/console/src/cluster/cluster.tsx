/** Whether the cluster is healthy, and who sends. */
import { getBackends, getCluster } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Route, Switch } from 'wouter';
import { PageHead, Pending } from '../shared/page.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { isBehindGateway } from '../shared/server.ts';
import { UpdateErrors } from '../shared/update-errors.tsx';
import { useAssurance } from '../shared/use-assurance.ts';
import { Audit } from './audit.tsx';
import { Cells } from './cells.tsx';
import { Charts } from './charts.tsx';
import { noticesOf, summaryOf } from './cluster-facts.ts';
import { Configuration } from './configuration.tsx';
import { Members } from './members.tsx';
import { serviceGroups } from './service-facts.ts';
import { Services } from './services.tsx';
import { ClusterTabs } from './tabs.tsx';
import './cluster.css';

export const Cluster = (): ReactElement => (
  <Switch>
    <Route path="/cluster/configuration" component={Configuration} />
    <Route path="/cluster/audit" component={Audit} />
    <Route component={Health} />
  </Switch>
);

function Health(): ReactElement {
  const { data: cluster, error } = useEndpoint(
    getCluster,
    { replicas: 'all' },
    {
      meta: { isCostly: true },
    },
  );
  const checked = useEndpoint(getBackends, {}, { enabled: isBehindGateway });
  const { now = Date.now(), replicas = [] } = cluster ?? {};
  const groups = serviceGroups(replicas, checked.data?.backends ?? [], now);
  const failing = groups.flatMap(({ services }) => services).filter(({ isFailing }) => isFailing);
  const doubts = useAssurance(undefined).doubts.filter(({ place }) => place === 'Cluster');
  const isInDoubt = failing.length > 0 || checked.error !== null || doubts.length > 0;
  return (
    <div className="page">
      <PageHead
        title="Cluster"
        summary={cluster && (error === null ? summaryOf(cluster, isInDoubt) : 'Its state is unknown')}
      >
        <ClusterTabs />
      </PageHead>
      <UpdateErrors of={{ 'the cluster': cluster ? error : null, 'the schedulers': checked.error }} />
      {doubts.map(({ text, title }) => (
        <p key={text} className="notice">
          <b>{title}.</b> <span className="dim">{text}.</span>
        </p>
      ))}
      {cluster &&
        noticesOf(cluster, now).map(({ fix, text }) => (
          <p key={text} className="notice">
            <b>{text}.</b> <span className="dim">{fix}</span>
          </p>
        ))}
      {cluster?.cell && (
        <Cells
          own={cluster.cell}
          seesAll={cluster.health !== undefined && cluster.health.omitted !== 'rights'}
        />
      )}
      {cluster ? <Members cluster={cluster} now={now} /> : <Pending what="the cluster" error={error} />}
      {(cluster ?? error) !== null && <Services groups={groups} />}
      {replicas.length > 0 && <Charts replicas={replicas} now={now} />}
    </div>
  );
}
