/** Settings of every service that connects to other services. */
import type { SettingValues } from '@tocsin/settings';
import type { GossipTransport } from '../gossip/wire.ts';

export const linkSettings = {
  clusterSecretFile: {
    type: 'path',
    flag: 'cluster.secret-file',
    default: '',
    doc: 'File with the secret that schedulers, alertmanagers and receivers share. Create it with `tocsin secret create FILE`. It protects all connections between them: gRPC with mutual TLS, and gossip with encryption. To replace the secret without an interruption, add the new one as the second line everywhere, then make it the first line everywhere, then remove the old one. Changes take effect within a second or with the next connection. Without this and --grpc.tls-config, gRPC is only available on loopback addresses.',
  },
  grpcTlsConfig: {
    type: 'path',
    flag: 'grpc.tls-config',
    default: '',
    doc: 'YAML file with certificates of your own authority for gRPC between the services, instead of those derived from --cluster.secret-file: `cert_file`, `key_file`, `ca_file`, and `uri_prefix`. The certificate of each service needs a URI name that consists of the prefix and its service name (scheduler, alertmanager or receivers), such as spiffe://example.org/tocsin/alertmanager. Changed files are used for the next connection.',
  },
  grpcInsecure: {
    type: 'bool',
    flag: 'grpc.insecure',
    default: false,
    doc: 'Also accept and make gRPC connections without TLS, so that anyone who can reach the port can use it. Services that have the --cluster.secret-file still use TLS with each other. Set both while you add the secret to the services one by one, then remove this flag.',
  },
} as const;

const ofGossip = {
  clusterTlsConfig: {
    type: 'path',
    flag: 'cluster.tls-config',
    default: '',
    doc: 'YAML file that enables mutual TLS for gossip, as in Alertmanager, with the sections tls_server_config and tls_client_config. All members need it. Gossip then uses TCP only, and each certificate must contain a name from --cluster.peer or the IP address of its member, or server_name if that is set. Changed certificates are used for the next connection.',
  },
  clusterTcpOnly: {
    type: 'bool',
    flag: 'cluster.tcp-only',
    default: false,
    doc: 'Use TCP instead of UDP for gossip, for networks that block UDP. All members must be Tocsin replicas with this flag. --cluster.tls-config includes it and also works with Alertmanager.',
  },
  clusterGossipEncryption: {
    type: 'enum',
    values: ['on', 'off'],
    flag: 'cluster.gossip-encryption',
    default: 'on',
    doc: 'Whether members must encrypt their gossip if they have a --cluster.secret-file. off: also accept members without encryption. You need this while a Prometheus Alertmanager is a member, and while you add the secret to a running cluster.',
  },
} as const;

/** Settings of services that also use gossip. */
export const gossipSettings: typeof linkSettings & typeof ofGossip = { ...linkSettings, ...ofGossip };

export const gossipTransportOf = (values: SettingValues<typeof gossipSettings>): GossipTransport => ({
  tlsConfigFile: values.clusterTlsConfig,
  secretFile: values.clusterSecretFile,
  encryption: values.clusterGossipEncryption,
  isTcpOnly: values.clusterTcpOnly,
});
