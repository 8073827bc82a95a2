import { outboundSettings } from '@tocsin/receivers';
import { logSettings } from '@tocsin/runtime';
import { linkSettings } from '@tocsin/transport';

const own = {
  grpcListenAddress: {
    type: 'address',
    flag: 'grpc.listen-address',
    default: ':9098',
    doc: 'Address on which alertmanagers can connect over gRPC. Port 0 selects a free port. Addresses other than loopback need --cluster.secret-file.',
  },
  webListenAddress: {
    type: 'address',
    flag: 'web.listen-address',
    default: ':9099',
    doc: 'Address of /metrics, /-/healthy and /-/ready.',
  },
} as const;

/** All settings of a receivers replica. */
export const settings: typeof own & typeof logSettings & typeof linkSettings & typeof outboundSettings = {
  ...own,
  ...logSettings,
  ...linkSettings,
  ...outboundSettings,
};
