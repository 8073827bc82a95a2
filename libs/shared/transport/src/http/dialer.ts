/**
 * Counts outbound connections in the metrics that dashboards for Go programs use. The label `dialer_name` is
 * the type of the integration, or `default`.
 */
import type { Meter } from '@tocsin/kernel';
import type { buildConnector } from 'undici';

export const dialerMetrics = {
  attempted: {
    name: 'net_conntrack_dialer_conn_attempted_total',
    help: 'Total number of connections attempted by the given dialer a given name.',
    type: 'counter',
    labels: ['dialer_name'],
    initial: [{ dialer_name: 'default' }],
  },
  established: {
    name: 'net_conntrack_dialer_conn_established_total',
    help: 'Total number of connections successfully established by the given dialer a given name.',
    type: 'counter',
    labels: ['dialer_name'],
    initial: [{ dialer_name: 'default' }],
  },
  failed: {
    name: 'net_conntrack_dialer_conn_failed_total',
    help: 'Total number of connections failed to dial by the dialer a given name.',
    type: 'counter',
    labels: ['dialer_name', 'reason'],
    initial: [
      { dialer_name: 'default', reason: 'refused' },
      { dialer_name: 'default', reason: 'resolution' },
      { dialer_name: 'default', reason: 'timeout' },
      { dialer_name: 'default', reason: 'unknown' },
    ],
  },
  closed: {
    name: 'net_conntrack_dialer_conn_closed_total',
    help: 'Total number of connections closed which originated from the dialer of a given name.',
    type: 'counter',
    labels: ['dialer_name'],
    initial: [{ dialer_name: 'default' }],
  },
} as const;

export function countedConnector(
  connect: buildConnector.connector,
  dialer_name: string,
  meter: Meter,
): buildConnector.connector {
  const counted: buildConnector.connector = (options, callback) => {
    meter.add(dialerMetrics.attempted, 1, { dialer_name });
    connect(options, (...outcome) => {
      const [error, socket] = outcome;
      if (error === null) {
        meter.add(dialerMetrics.established, 1, { dialer_name });
        socket.once('close', () => meter.add(dialerMetrics.closed, 1, { dialer_name }));
      } else meter.add(dialerMetrics.failed, 1, { dialer_name, reason: reasonOf(error) });
      callback(...outcome);
    });
  };
  return counted;
}

const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'refused',
  ENOTFOUND: 'resolution',
  EAI_AGAIN: 'resolution',
  ETIMEDOUT: 'timeout',
};

const reasonOf = ({ code = '' }: NodeJS.ErrnoException): string => REASONS[code] ?? 'unknown';
