/**
 * @module scheduler-service/tenants/tenant-links
 *
 * Connects the tenants to the alertmanagers. They cannot share a stream, because an alertmanager cancels it for a
 * tenant that it does not know. They cannot keep one each either, because a connection carries at most 1,000. So a
 * tenant borrows a stream while batches wait for their receipts. One further stream, without alerts, stays open for all:
 * its end shows that the alertmanager has restarted and needs all alerts again.
 */
import type { AlertBatch, AlertBatchReceipt } from '@tocsin/contracts';
import type { AppError, RpcStream, StreamHandlers } from '@tocsin/kernel';
import type { AlertmanagerDirectory, AlertmanagerLink } from '../alertmanagers/alertmanager-link.ts';

/** Leaves out the alertmanagers that are reached over HTTP, where the alerts of all tenants would be mixed. */
export function alertmanagersOfTenants(directory: AlertmanagerDirectory): AlertmanagerDirectory {
  const wrapped = new WeakMap<AlertmanagerLink, AlertmanagerLink>();
  const wrap = (link: AlertmanagerLink): AlertmanagerLink => {
    const known = wrapped.get(link) ?? withLentStreams(link);
    wrapped.set(link, known);
    return known;
  };
  return {
    links: () => directory.links().flatMap((link) => (link.kind === 'internal' ? [wrap(link)] : [])),
    dropped: () => [],
    cells: directory.cells,
    alertRelabelRules: () => directory.alertRelabelRules(),
    externalLabels: () => directory.externalLabels(),
    onChange: (changed) => directory.onChange(changed),
    // The default tenant reloads the directory.
    reload: () => Promise.resolve(() => undefined),
  };
}

/** Opening a stream costs more than sending a batch, so this many are kept for the next tenant. */
const IDLE_STREAMS_MAX = 16;

interface LentStream {
  readonly stream: RpcStream<AlertBatch>;
  /** The handlers of the tenant that has borrowed it. */
  borrower: StreamHandlers<AlertBatchReceipt> | undefined;
}

function withLentStreams(link: AlertmanagerLink): AlertmanagerLink {
  const senders = new Set<(error?: AppError) => void>();
  const idle = new Set<LentStream>();
  let watch: RpcStream<AlertBatch> | undefined;
  const borrow = (borrower: StreamHandlers<AlertBatchReceipt>): LentStream => {
    const [kept] = idle;
    const lent: LentStream = kept ?? {
      borrower,
      stream: link.open({
        onMessage: (receipt) => lent.borrower?.onMessage(receipt),
        onEnd: (error) => {
          idle.delete(lent);
          lent.borrower?.onEnd(error);
        },
        onDrain: () => lent.borrower?.onDrain?.(),
      }),
    };
    idle.delete(lent);
    lent.borrower = borrower;
    return lent;
  };
  const onWatchEnd = (error?: AppError): void => {
    watch = undefined;
    const ended = [...senders];
    senders.clear();
    for (const end of ended) end(error);
  };
  const open = (handlers: StreamHandlers<AlertBatchReceipt>): RpcStream<AlertBatch> => {
    let current: LentStream | undefined;
    let waiting = 0;
    const giveBack = (): void => {
      if (current === undefined) return;
      const lent = current;
      current = lent.borrower = undefined;
      if (waiting > 0) lent.stream.cancel();
      else if (idle.size < IDLE_STREAMS_MAX) idle.add(lent);
      else lent.stream.end();
      waiting = 0;
    };
    const close = (): void => {
      giveBack();
      senders.delete(end);
      if (senders.size > 0) return;
      for (const { stream } of [...idle]) stream.cancel();
      idle.clear();
      watch?.cancel();
      watch = undefined;
    };
    const end = (error?: AppError): void => {
      close();
      handlers.onEnd(error);
    };
    const borrower: StreamHandlers<AlertBatchReceipt> = {
      onMessage: (receipt) => {
        const isLast = --waiting === 0;
        if (isLast) giveBack();
        handlers.onMessage(receipt);
        // A stream that was given back no longer reports that it has drained.
        if (isLast) handlers.onDrain?.();
      },
      onEnd: end,
      onDrain: () => handlers.onDrain?.(),
    };
    const send = (batch: AlertBatch): boolean => {
      waiting++;
      return (current ??= borrow(borrower)).stream.send(batch);
    };
    watch ??= link.open({ onMessage: () => undefined, onEnd: onWatchEnd });
    senders.add(end);
    return { send, end: close, cancel: close };
  };
  return { ...link, open };
}
