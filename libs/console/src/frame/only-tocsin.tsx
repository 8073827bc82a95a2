import type { ReactElement } from 'react';
import { Blank, PageHead } from '../shared/page.tsx';

/** Stands in for a page for which Prometheus Alertmanager has no data. */
export const OnlyTocsin = ({ name }: { readonly name: string }): ReactElement => (
  <div className="page">
    <PageHead title={name} />
    <Blank title="This page needs a Tocsin alertmanager">
      This cluster runs Prometheus Alertmanager, whose API does not have these facts.
    </Blank>
  </div>
);
