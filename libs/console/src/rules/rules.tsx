/** Which rules exist, fire and fail. */
import { lazy, Suspense, type ReactElement } from 'react';
import { useRoute } from 'wouter';
import { PageHead, useParameters } from '../shared/page.tsx';
import { hasSchedulers, isBehindGateway, root } from '../shared/server.ts';
import { AllRules } from './rule-list.tsx';
import { OneRule } from './rule-page.tsx';
import './rules.css';

const NewRule = lazy(async () => ({ default: (await import('./new-rule.tsx')).NewRule }));

export function Rules(): ReactElement {
  const [isOne, parameters] = useRoute('/rules/:id');
  const [query] = useParameters();
  if (!hasSchedulers) return <NoSchedulers />;
  if (!isOne && query.has('new'))
    return (
      <Suspense>
        <NewRule />
      </Suspense>
    );
  return isOne ? <OneRule key={parameters.id} id={parameters.id} /> : <AllRules />;
}

const SCHEDULER_FLAG = '--scheduler.url=http://SCHEDULER:9096';
const COMMAND = [
  'tocsin-gateway',
  '--cluster.secret-file=FILE',
  `--alertmanager.url=${location.origin}${root.slice(0, -1)}`,
  SCHEDULER_FLAG,
].join(' \\\n  ');

const NoSchedulers = (): ReactElement => (
  <div className="page">
    <PageHead title="Rules" />
    <div className="blank rules-none">
      <b>{isBehindGateway ? 'This cluster has no schedulers' : 'An alertmanager does not know the rules'}</b>
      <p>
        {isBehindGateway
          ? 'If you run schedulers, give the gateway their addresses:'
          : 'The gateway shows the rules of your schedulers. Open it on port 3000, or start it:'}
      </p>
      <pre className="code">{isBehindGateway ? SCHEDULER_FLAG : COMMAND}</pre>
      <p>If Prometheus evaluates your rules, you find them on its own page.</p>
    </div>
  </div>
);
