/** These names are used by common dashboards for gRPC servers. */
export const grpcServerMetrics = {
  started: {
    name: 'grpc_server_started_total',
    help: 'Calls started, streams included.',
    type: 'counter',
    labels: ['grpc_type', 'grpc_service', 'grpc_method'],
  },
  handled: {
    name: 'grpc_server_handled_total',
    help: 'Calls ended, by their status.',
    type: 'counter',
    labels: ['grpc_type', 'grpc_service', 'grpc_method', 'grpc_code'],
  },
  received: {
    name: 'grpc_server_msg_received_total',
    help: 'Messages received.',
    type: 'counter',
    labels: ['grpc_type', 'grpc_service', 'grpc_method'],
  },
  sent: {
    name: 'grpc_server_msg_sent_total',
    help: 'Messages sent.',
    type: 'counter',
    labels: ['grpc_type', 'grpc_service', 'grpc_method'],
  },
} as const;
