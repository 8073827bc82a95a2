import { getCells } from '@tocsin/api';
import type { CellReport } from '@tocsin/cluster';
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
  const total = (cell: string, field: 'alerts' | 'groups'): string => {
    const loads = data?.tenants.flatMap((each) => (each.cell === cell && each.load) || []) ?? [];
    return loads.length === 0 ? '–' : formatCount(loads.reduce((sum, load) => sum + load[field], 0));
  };
  return (
    <section className="list" aria-label="Cells">
      <Table
        className="table stacked cluster-members"
        head={['Cell', 'State', '#Tenants', '#Alerts', '#Groups']}
      >
        {cells.map(({ error, name, tenants }) => (
          <tr key={name}>
            <th scope="row">{name}</th>
            <td className={error === undefined ? 'fill dim' : 'fill warn-text'} title={error}>
              {error === undefined ? 'reachable' : '✕ unreachable'}{' '}
              {name === own.name && <span className="tag">its replicas are shown below</span>}
            </td>
            <td className="right" data-label="tenants">
              {formatCount(tenants)}
            </td>
            <td className="right" data-label="alerts">
              {total(name, 'alerts')}
            </td>
            <td className="right" data-label="groups">
              {total(name, 'groups')}
            </td>
          </tr>
        ))}
      </Table>
    </section>
  );
}
