/**
 * @module kernel/replica-report
 *
 * What a scheduler or an alertmanager reports to the gateway: its name, its version, and which changes are in
 * effect. The report consists of response headers, and only requests that ask for it get one. Other programs
 * ignore the question, which is how the gateway recognises and refuses them.
 */
import type { HttpHandler, HttpRequest, HttpResponse } from './http.ts';

/** The request header that asks for a report. Its value is the revision that the replica should have, or 0. */
export const REPORT_REQUEST = 'tocsin-report';

/** The request header with which the gateway says how many replicas could have got a write. */
export const REPLICA_COUNT = 'tocsin-replica-count';

/** The response headers. Names of replicas are percent-encoded. */
export const REPORT = {
  replica: 'Tocsin-Replica',
  version: 'Tocsin-Version',
  /** The random ID of the process, for which the gateway signs identities. The server adds it. */
  process: 'Tocsin-Process',
  /** The revision of the edited rules or routing that is in effect. */
  revision: 'Tocsin-Revision',
  /** The replicas that have what the request changed. It is missing if nothing was sent to the cluster. */
  applied: 'Tocsin-Applied',
  /** The keys of the routings or writes of rules that the replica has read but cannot load, or `*` for too many. */
  notLoaded: 'Tocsin-Not-Loaded',
  /** The key of the routing that the request has changed, or of its write of rules. */
  edited: 'Tocsin-Edited',
  /** The cell of an alertmanager, and the revision of its table of cells. Both are missing without `--cell.name`. */
  cell: 'Tocsin-Cell',
  cellTable: 'Tocsin-Cell-Table',
} as const;

/** The identity was signed for another process or was used before, so nothing was done. The answer has `REPORT.process`. */
export const MISDIRECTED_STATUS = 421;

/** The status of a change that is stored but not in effect. Terraform would repeat it after a status from 500 on. */
export const NOT_LOADED_STATUS = 424;

/** More keys would make the header too long for proxies. */
export const NOT_LOADED_MAX = 100;

/** Rules or routings that replicas share through a store. */
export interface SharedEdits {
  readonly appliedRevision: number;
  /** Reads the store now, and resolves when its changes are in effect. Never rejects. */
  catchUp(): Promise<void>;
}

/** The revision is the sum of all, so it grows with each change of any of them. */
export function combinedEdits(all: readonly SharedEdits[]): SharedEdits {
  return {
    get appliedRevision(): number {
      return all.reduce((sum, { appliedRevision }) => sum + appliedRevision, 0);
    },
    catchUp: async () => void (await Promise.all(all.map((each) => each.catchUp()))),
  };
}

interface ReportingReplica {
  readonly name: string;
  readonly version: string;
  readonly edits: SharedEdits | undefined;
  /** Returns the keys for `REPORT.notLoaded`. The revision counts these edits, too, so that they hold up no others. */
  readonly notLoaded?: () => readonly string[];
  readonly cell?: (() => { readonly name: string; readonly revision: number }) | undefined;
  /** Runs a change and waits for the cluster. `peers` have applied it; it is undefined if nothing was replicated. */
  readonly confirmed?: (
    change: () => ReturnType<HttpHandler>,
  ) => Promise<{ readonly result: HttpResponse; readonly peers: readonly string[] | undefined }>;
}

export function withReplicaReport(handler: HttpHandler, replica: ReportingReplica): HttpHandler {
  const { confirmed, edits, name, version } = replica;
  const report = async (request: HttpRequest): Promise<HttpResponse> => {
    if (Number(request.headers[REPORT_REQUEST]) > (edits?.appliedRevision ?? 0)) await edits?.catchUp();
    const { peers, result } =
      confirmed === undefined || request.method === 'GET'
        ? { result: await handler(request), peers: undefined }
        : await confirmed(() => handler(request));
    const keys = replica.notLoaded?.() ?? [];
    const cell = replica.cell?.();
    const headers = {
      [REPORT.replica]: encodeURIComponent(name),
      [REPORT.version]: version,
      [REPORT.revision]: String(edits?.appliedRevision ?? 0),
      ...(cell && { [REPORT.cell]: cell.name, [REPORT.cellTable]: String(cell.revision) }),
      ...(peers && { [REPORT.applied]: [name, ...peers].map(encodeURIComponent).join(',') }),
      ...(keys.length > 0 && { [REPORT.notLoaded]: keys.length > NOT_LOADED_MAX ? '*' : keys.join(',') }),
      ...result.headers,
    };
    return { ...result, headers };
  };
  return (request) => (request.headers[REPORT_REQUEST] === undefined ? handler(request) : report(request));
}
