/** Settings that protect gossip. */
import type { SettingValues } from '@tocsin/settings';
import { linkSettings } from '@tocsin/transport';
import type { GossipTransport } from './wire.ts';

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
