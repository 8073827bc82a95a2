import { QueryClientProvider, useQuery } from '@tanstack/react-query';
import { useEffect, useRef, type ReactElement, type ReactNode } from 'react';
import { Link, Route, Router, Switch, useLocation } from 'wouter';
import { Account } from '../access/account.tsx';
import { AccessBanner, Entrance } from '../access/sign-in.tsx';
import { AckDialog } from '../acks/ack-dialog.tsx';
import { useKeys, useKeysAfterG } from '../shared/keys.ts';
import { STALE_MS, useChanges, useNow } from '../shared/live.ts';
import { Bell } from '../bell/bell.tsx';
import { Now } from '../now/now.tsx';
import { SilenceDrawerSlot } from '../silences/drawer-slot.tsx';
import { ClusterChoice } from './cluster-choice.tsx';
import { Navigation } from './navigation.tsx';
import { PageBoundary } from './page-boundary.tsx';
import { placeAt, PLACES, type Place } from './places.tsx';
import { client } from '../shared/queries.ts';
import { Toasts } from '../shared/toast.tsx';
import { replicasQuery } from '../shared/replicas.ts';
import { Palette } from './palette.tsx';
import { ReloadBanner } from './reload-banner.tsx';
import { Search } from './search.tsx';
import { forgetFirstData, inTenant, root } from '../shared/server.ts';
import { Story } from '../story/story.tsx';
import { formatTime } from '../shared/words.ts';

export const App = (): ReactElement => (
  <QueryClientProvider client={client}>
    <Router
      base={root.replace(/\/$/, '')}
      hrefs={inTenant}
      aroundNav={(go, to, options) => go(inTenant(to), options)}
    >
      <Entrance>
        <Pages />
        <SilenceDrawerSlot />
        <AckDialog />
        <Toasts />
      </Entrance>
    </Router>
  </QueryClientProvider>
);

function Pages(): ReactElement {
  useChanges();
  useEffect(forgetFirstData, []);
  const [location, navigate] = useLocation();
  useKeysAfterG(Object.fromEntries(PLACES.map(({ key, path }) => [key, () => navigate(path)])));
  const place = placeAt(location);
  const Page = place?.Page ?? Now;
  const page = (
    <PageBoundary key={place?.path ?? location}>
      <Switch>
        <Route path="/problems/:key">{({ key }) => <Story id={key} kind="problem" />}</Route>
        <Route path="/alerts/:fingerprint">
          {({ fingerprint }) => <Story id={fingerprint} kind="alert" />}
        </Route>
        <Route>
          <Page />
        </Route>
      </Switch>
    </PageBoundary>
  );
  return place?.isFrameless ? <main>{page}</main> : <Frame place={place}>{page}</Frame>;
}

function Frame({
  children,
  place,
}: {
  readonly children: ReactNode;
  readonly place: Place | undefined;
}): ReactElement {
  return (
    <>
      <a className="skip" href="#main">
        Skip to the content
      </a>
      <header className="top">
        <Link className="brand" href="/">
          Tocsin
        </Link>
        <ClusterChoice path={place?.path ?? '/'} />
        <Navigation current={place ?? placeAt('/')} />
        <Search />
        <Palette />
        <Replicas />
        <Bell />
        <Keys />
        <Account />
      </header>
      <AccessBanner />
      <ReloadBanner />
      <main id="main" tabIndex={-1}>
        {children}
      </main>
    </>
  );
}

/** Says how many replicas there are, and whether this page is up to date. */
function Replicas(): ReactElement {
  const { data, dataUpdatedAt } = useQuery(replicasQuery);
  const now = useNow(1_000);
  const isStale = now - dataUpdatedAt > STALE_MS;
  useEffect(() => {
    document.documentElement.classList.toggle('stale', isStale);
  }, [isStale]);
  const { missing, present } = data ?? { missing: [], present: 0 };
  const all = present + missing.length;
  const at = formatTime(new Date(dataUpdatedAt).toISOString(), new Date(now).toISOString(), true);
  const asOf = data === undefined ? '' : ` · as of ${at}`;
  const replicas = all < 2 ? '' : `${present} of ${all} replicas · `;
  return (
    <p className={`pill${isStale ? ' bad' : missing.length > 0 ? ' warn' : ''}`} role="status">
      <i className="dot" aria-hidden="true" />
      {isStale ? `No connection${asOf}` : `${replicas}live`}
    </p>
  );
}

const KEYS = [
  ['/', 'search or filter'],
  ['Ctrl K', 'find a page, receiver, rule or action'],
  ['j', 'next problem'],
  ['k', 'previous problem'],
  ['Enter', 'show its alerts'],
  ['w', 'why: who was notified, and who was not'],
  ['x', 'select several problems'],
  ['a', 'acknowledge: I take it'],
  ['s', 'silence'],
  ...PLACES.map(({ key, name }) => [`g ${key}`, `open ${name}`] as const),
  ['?', 'these keys'],
  ['Esc', 'close, or go back'],
] as const;

function Keys(): ReactElement {
  const dialog = useRef<HTMLDialogElement>(null);
  useKeys({ '?': () => dialog.current?.showModal() });
  return (
    <>
      <button type="button" className="help" aria-label="Keys" onClick={() => dialog.current?.showModal()}>
        ?
      </button>
      <dialog ref={dialog} className="keys" aria-labelledby="keys-title">
        <h2 id="keys-title">Keys</h2>
        <dl>
          {KEYS.map(([key, does]) => (
            <div key={key}>
              <dt>
                <kbd>{key}</kbd>
              </dt>
              <dd>{does}</dd>
            </div>
          ))}
        </dl>
        <form method="dialog">
          <button className="button">Close</button>
        </form>
      </dialog>
    </>
  );
}
