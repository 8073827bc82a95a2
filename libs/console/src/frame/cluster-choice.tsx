import type { ReactElement } from 'react';
import { firstData, root } from '../shared/server.ts';

const { cluster = '', clusters = [] } = firstData.backends ?? {};
const serviceRoot = root.replace(/clusters\/[^/]+\/$/, '');

/** Opens the same page in another cluster, if the console service has several. */
export const ClusterChoice = ({ path }: { readonly path: string }): ReactElement | false =>
  clusters.length > 1 && (
    <select
      className="input cluster-choice"
      aria-label="Cluster"
      value={cluster}
      onChange={({ target }) => location.assign(`${serviceRoot}clusters/${target.value}${path}`)}
    >
      {clusters.map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  );
