import type { IntegrationSchema } from '../../settings/setting-rows.ts';

const grpcSettings = {
  address: {
    type: 'host-port',
    isRequired: true,
    doc: 'Address of the service, `host:port`. If the name has several addresses, all are used.',
  },
  tls_config: { type: 'tls', doc: 'TLS settings. Without them, the connection is not encrypted.' },
  settings: {
    type: 'map',
    isSecret: true,
    doc: 'Settings for the service, which receives them through `Configure`. They are never shown, because they may be secret.',
  },
} as const;

export const grpc: IntegrationSchema<typeof grpcSettings> = {
  name: 'grpc',
  title: 'Your own service',
  doc: 'Passes the notification to your own gRPC service, which implements `tocsin.receivers.v1.ReceiversService`.',
  example: { address: 'pager.internal:9797' },
  destination: { endpoint: ['address', 'settings'], recipients: [] },
  sendResolved: true,
  isWithoutHttp: true,
  settings: grpcSettings,
};
