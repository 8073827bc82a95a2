import { getCells, type CellReport } from '@tocsin/api';
import type { ReactElement } from 'react';
import { Table } from '../shared/controls.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { formatCount } from '../shared/words.ts';

interface Props {
  readonly own: CellReport;
  /** Only people with a role in all tenants may read the load. */
  readonly seesAll: boolean;
}

export function Cells({ own, seesAll }: Props): ReactElement {
  const { data } = useEndpoint(getCells, {}, { enabled: seesAll, meta: { isCostly: true } });
  const cells: CellReport['others'] = [own, ...own.others].sort((left, right) =>
    left.name.localeCompare(right.name, 'en', { numeric: true }),
  );
  return (
    <section className="list" aria-label="Cells">
      <Table
        className="table stacked cluster-members"
        head={['Cell', 'State', '#Tenants', '#Alerts', '#Load']}
      >
        {cells.map(({ error, name, tenants }) => {
          const listed = data?.cells.find((cell) => cell.name === name);
          const alerts = data?.tenants.reduce((sum, each) => sum + (each.cell === name ? each.alerts : 0), 0);
          return (
            <tr key={name}>
              <th scope="row">{name}</th>
              <td className={error === undefined ? 'fill dim' : 'fill warn-text'} title={error}>
                {error === undefined ? 'reachable' : '✕ unreachable'}
                {listed?.state === 'drained' && ', drained'}{' '}
                {name === own.name && <span className="tag">its replicas are shown below</span>}
              </td>
              <td className="right" data-label="tenants">
                {formatCount(tenants)}
              </td>
              <td className="right" data-label="alerts">
                {alerts === undefined ? '–' : formatCount(alerts)}
              </td>
              <td className="right" data-label="load" title="The alerts, plus 100 for each tenant">
                {listed === undefined ? '–' : formatCount(listed.load)}
              </td>
            </tr>
          );
        })}
      </Table>
    </section>
  );
}
