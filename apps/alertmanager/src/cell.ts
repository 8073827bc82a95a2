/** Checks the settings of a cell, and builds its parts. */
import { cellNameError } from '@tocsin/alerting';
import { CellRows, type CellParts } from '@tocsin/alertmanager';
import { parseReceiversName } from '@tocsin/alertmanager-core';
import type { RuleStore } from '@tocsin/kernel';
import { readTextFile } from '@tocsin/runtime';
import type { SettingValues } from '@tocsin/settings';
import { localCopy } from '@tocsin/storage';
import { systemResolver } from '@tocsin/transport';
import type { settings } from './settings.ts';

type Values = SettingValues<typeof settings>;

const isAddress = (address: string): boolean =>
  parseReceiversName(address) !== undefined || /^[^\s/]+:\d+$/.test(address);

export function cellErrors(values: Values): readonly string[] {
  const { cellAddress, cellInitial, cellName, cellTableFile, databaseUrl } = values;
  if (cellName === '')
    return cellAddress.length + cellInitial.length + cellTableFile.length === 0
      ? []
      : ['--cell.name is empty, but --cell.address, --cell.initial or --cell.table-file is set'];
  const errors: string[] = [];
  const checkName = (flag: string, name: string): void => {
    const error = cellNameError(name);
    if (error !== undefined) errors.push(`${flag}=${name}: ${error}`);
  };
  const need = (what: string): void => void errors.push(`--cell.name=${cellName}: needs ${what}`);
  checkName('--cell.name', cellName);
  for (const name of cellInitial) checkName('--cell.initial', name);
  if (cellInitial.length === 0)
    need('--cell.initial, such as cell-1,cell-2, with the same first name in all cells');
  if (values.grpcListenAddress === '')
    need('--grpc.listen-address, because cells forward requests over gRPC');
  const isOpen = values.grpcInsecure || (values.clusterSecretFile === '' && values.grpcTlsConfig === '');
  if (values.securityFile !== '' && isOpen)
    need(
      '--cluster.secret-file or --grpc.tls-config, and no --grpc.insecure; otherwise anybody could bypass --security.file as another cell',
    );
  if ((databaseUrl === '') === (cellTableFile === ''))
    need('either --database.url or --cell.table-file for the table of cells');
  else if (cellTableFile === '' && cellAddress.length === 0)
    need('--cell.address, the gRPC addresses of the replicas of this cell');
  for (const address of cellAddress)
    if (!isAddress(address)) errors.push(`--cell.address=${address}: expected host:port or dns:///name:port`);
  return errors;
}

/** Returns undefined without `--cell.name`. `store` has the edited texts of the database. */
export function cellOf(values: Values, store: RuleStore | undefined): Omit<CellParts, 'dial'> | undefined {
  const { cellName: name, cellTableFile: path } = values;
  if (name === '') return undefined;
  const [first = name, ...others] = values.cellInitial;
  return {
    name,
    addresses: values.cellAddress,
    initial: [first, ...others],
    table:
      store === undefined
        ? { path, read: () => readTextFile(path) }
        : { store, copy: localCopy(values.storagePath, 'cells.json') },
    rows: new CellRows(name, first),
    ...systemResolver(),
  };
}
