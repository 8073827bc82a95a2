/**
 * @module scheduler-service/alertmanagers/alertmanager-link
 *
 * The connection to one alertmanager, independent of the protocol. A link only transports batches and their
 * answers. The sender (alertmanager-sender.ts) is responsible for the queue, retries and metrics.
 */
import { AlertmanagerMethods, CellMethods } from '@tocsin/contracts';
import type { AlertBatch, AlertBatchReceipt, ListRoutingResponse } from '@tocsin/contracts';
import { AppError, type Cancel, type RpcLink, type RpcStream, type StreamHandlers } from '@tocsin/kernel';
import { LabelSet, senderTableOf, type RelabelRule, type SenderTable, type Tenant } from '@tocsin/model';

export interface AlertmanagerLink {
  /** Address of the alertmanager in logs, metrics and the API. */
  readonly target: string;
  /** Grafana's terms: `internal` is a Tocsin alertmanager, `external` any other. */
  readonly kind: 'internal' | 'external';
  /** Whether the link closes the stream itself if an answer takes too long. Otherwise the sender does. */
  readonly hasTimeouts: boolean;
  /** Every batch is acknowledged with its number, or the stream ends. */
  open(handlers: StreamHandlers<AlertBatchReceipt>): RpcStream<AlertBatch>;
  /** What the rules of a tenant can choose for their notifications. Missing if the protocol has no such request. */
  readonly listRouting?: (tenant: string) => Promise<ListRoutingResponse>;
  /**
   * Returns the cell of the alertmanager and its table, which is `known` if that has not changed. Returns undefined if it
   * has no cell.
   */
  readonly describeCell?: (
    known: SenderTable | undefined,
  ) => Promise<{ readonly cell: string; readonly table: SenderTable | undefined } | undefined>;
}

export interface CellChoice {
  /** Returns the cell that owns the tenant, as far as it is known. */
  cellOf(tenant: Tenant): string | undefined;
  /** Returns those of the links that must get the alerts of the tenant. */
  linksOf(tenant: Tenant, links: readonly AlertmanagerLink[]): readonly AlertmanagerLink[];
  /** Returns why an alertmanager did not answer the last question about its cell. */
  errorOf(target: string): string | undefined;
}

const LIST_ROUTING_MS = 2_000;
const DESCRIBE_CELL_MS = 5_000;

/**
 * The known alertmanagers, with one link for each address. As long as the settings of an alertmanager do not
 * change, its link is the same object.
 */
export interface AlertmanagerDirectory {
  links(): readonly AlertmanagerLink[];
  /** URLs that were discovered but excluded by `relabel_configs`. */
  dropped(): readonly string[];
  /** The `alert_relabel_configs` for all alertmanagers. */
  alertRelabelRules(): readonly RelabelRule[];
  /** The `external_labels` of the configuration. They stay the same object until it is reloaded. */
  externalLabels(): LabelSet;
  /** Without this, every alertmanager gets the alerts of every tenant. */
  readonly cells?: CellChoice | undefined;
  /** Calls `changed` whenever the result of `links` or of `cells` has changed. */
  onChange(changed: () => void): Cancel;
  /**
   * Reads the configuration again. Call the returned function to apply it. Rejects with AppError, which lists
   * all errors.
   */
  reload(): Promise<() => void>;
}

/** Grafana's `alertmanagersChoice`. */
export type AlertmanagersChoice = 'all' | 'internal' | 'external';

/** The alertmanagers that get alerts. If no external one is known, the internal ones get them in any case. */
export function chosenLinks(
  links: readonly AlertmanagerLink[],
  choice: AlertmanagersChoice,
): readonly AlertmanagerLink[] {
  const hasExternal = links.some(({ kind }) => kind === 'external');
  if (choice === 'all' || (choice === 'external' && !hasExternal)) return links;
  return links.filter(({ kind }) => kind === choice);
}

/** A Tocsin alertmanager, reached through gRPC. */
export const grpcAlertmanager = (link: RpcLink): AlertmanagerLink => ({
  target: link.target,
  kind: 'internal',
  hasTimeouts: false,
  open: (handlers) => link.openStream(AlertmanagerMethods.streamAlerts, handlers),
  listRouting: (tenant) =>
    link.call(AlertmanagerMethods.listRouting, { tenant }, { deadlineMs: LIST_ROUTING_MS }),
  async describeCell(known) {
    try {
      const request = { knownRevision: known?.revision ?? 0 };
      const answer = await link.call(CellMethods.getCellTable, request, { deadlineMs: DESCRIBE_CELL_MS });
      return { cell: answer.cell, table: answer.isUnchanged ? known : senderTableOf(answer) };
    } catch (cause) {
      // Only alertmanagers with a cell have this method.
      if (cause instanceof AppError && cause.code === 'not-found') return undefined;
      throw cause;
    }
  },
});

/** A fixed list of Tocsin alertmanagers. */
export function fixedAlertmanagers(links: readonly RpcLink[]): AlertmanagerDirectory {
  const fixed = links.map(grpcAlertmanager);
  const nothing = (): void => undefined;
  return {
    links: () => fixed,
    dropped: () => [],
    alertRelabelRules: () => [],
    externalLabels: () => LabelSet.empty,
    onChange: () => nothing,
    reload: () => Promise.resolve(nothing),
  };
}
