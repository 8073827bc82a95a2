/**
 * @module scheduler-service/tenants/tenant-links
 *
 * Connects the tenants to the alertmanagers. They cannot share a stream, because an alertmanager cancels it for a
 * tenant that it does not know. They cannot keep one each either, because a connection carries at most 1,000. So a
 * tenant has a stream only while batches wait for their receipts. One further stream, without alerts, stays open for all:
 * its end shows that the alertmanager has restarted and needs all alerts again.
 */
import type { AlertBatch, AlertBatchReceipt } from '@tocsin/contracts';
import type { AppError, RpcStream, StreamHandlers } from '@tocsin/kernel';
import type { AlertmanagerDirectory, AlertmanagerLink } from '../alertmanagers/alertmanager-link.ts';

/** Leaves out the alertmanagers that are reached over HTTP, where the alerts of all tenants would be mixed. */
export function alertmanagersOfTenants(directory: AlertmanagerDirectory): AlertmanagerDirectory {
  const wrapped = new WeakMap<AlertmanagerLink, AlertmanagerLink>();
  const wrap = (link: AlertmanagerLink): AlertmanagerLink => {
    const known = wrapped.get(link) ?? withShortStreams(link);
    wrapped.set(link, known);
    return known;
  };
  return {
    links: () => directory.links().flatMap((link) => (link.kind === 'internal' ? [wrap(link)] : [])),
    dropped: () => [],
    alertRelabelRules: () => directory.alertRelabelRules(),
    onChange: (changed) => directory.onChange(changed),
    // The default tenant reloads the directory.
    reload: () => Promise.resolve(() => undefined),
  };
}

function withShortStreams(link: AlertmanagerLink): AlertmanagerLink {
  const senders = new Set<(error?: AppError) => void>();
  let watch: RpcStream<AlertBatch> | undefined;
  const onWatchEnd = (error?: AppError): void => {
    watch = undefined;
    const ended = [...senders];
    senders.clear();
    for (const end of ended) end(error);
  };
  const open = (handlers: StreamHandlers<AlertBatchReceipt>): RpcStream<AlertBatch> => {
    let current: { stream?: RpcStream<AlertBatch>; waiting: number } | undefined;
    const close = (): void => {
      current?.stream?.cancel();
      current = undefined;
      senders.delete(end);
      if (senders.size > 0) return;
      watch?.cancel();
      watch = undefined;
    };
    const end = (error?: AppError): void => {
      close();
      handlers.onEnd(error);
    };
    const send = (batch: AlertBatch): boolean => {
      const own = (current ??= { waiting: 0 });
      own.waiting++;
      own.stream ??= link.open({
        onMessage: (receipt) => {
          if (current !== own) return;
          const isLast = --own.waiting === 0;
          if (isLast) {
            current = undefined;
            own.stream?.end();
          }
          handlers.onMessage(receipt);
          // A stream that was ended never reports that it has drained.
          if (isLast) handlers.onDrain?.();
        },
        onEnd: (error) => (current === own ? end(error) : undefined),
        onDrain: () => (current === own ? handlers.onDrain?.() : undefined),
      });
      return own.stream.send(batch);
    };
    watch ??= link.open({ onMessage: () => undefined, onEnd: onWatchEnd });
    senders.add(end);
    return { send, end: close, cancel: close };
  };
  return { ...link, open };
}
