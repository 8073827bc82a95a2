import type { ReactElement } from 'react';
import { Link, useLocation } from 'wouter';
import { useMe } from '../access/use-me.ts';

export function ClusterTabs(): ReactElement {
  const [location] = useLocation();
  const hasAudit = useMe().mayAll('administer');
  const tab = (path: string, name: string): ReactElement => (
    <Link className="button" href={path} aria-current={path === location ? 'page' : undefined}>
      {name}
    </Link>
  );
  return (
    <nav className="toolbar cluster-tabs" aria-label="Cluster">
      {tab('/cluster', 'Health')}
      {tab('/cluster/configuration', 'Configuration')}
      {hasAudit && tab('/cluster/audit', 'Audit trail')}
    </nav>
  );
}
