/** Settings for schedulers that share rule groups. */
import { gossipSettings } from '@tocsin/cluster-adapters';

const own = {
  evaluationReplicationFactor: {
    type: 'string',
    flag: 'evaluation.replication-factor',
    default: 'all',
    doc: 'How many schedulers evaluate each rule group: all, or a number. A rule with the label replication_factor sets another value for its group. With a number, schedulers find each other with --cluster.peer, and if one dies, others take over its groups.',
  },
  evaluationSingleNode: {
    type: 'bool',
    flag: 'evaluation.single-node',
    grafana: 'unified_alerting.ha_single_node_evaluation',
    default: false,
    doc: "Grafana's name for --evaluation.replication-factor=1.",
  },
  grpcListenAddress: {
    type: 'address',
    flag: 'grpc.listen-address',
    default: ':9097',
    doc: 'Address on which schedulers that share groups exchange the state of their alerts. The others connect to this port at the address in --cluster.advertise-address. Addresses other than loopback need --cluster.secret-file. Only opened if groups are shared.',
  },
  clusterListenAddress: {
    type: 'address',
    flag: 'cluster.listen-address',
    default: '0.0.0.0:9194',
    doc: 'Address on which schedulers that share groups find each other, TCP and UDP. Addresses other than loopback need --cluster.secret-file or --cluster.tls-config. Only opened if groups are shared.',
  },
  clusterPeer: {
    type: 'list',
    of: 'string',
    flag: 'cluster.peer',
    default: [],
    doc: 'Other schedulers, host:port of their --cluster.listen-address. Do not list alertmanagers here. Repeatable. A host name stands for all its addresses and is resolved again every 15 seconds.',
  },
  clusterAdvertiseAddress: {
    type: 'string',
    flag: 'cluster.advertise-address',
    default: '',
    doc: 'Address at which the other schedulers can reach this one, host:port. Default: the listen address, or the address from which this machine reaches --cluster.peer, or a private address of this machine.',
  },
  clusterLabel: {
    type: 'string',
    flag: 'cluster.label',
    default: 'tocsin-scheduler',
    doc: 'Only schedulers with the same label find each other. It must differ from the label of the alertmanagers.',
  },
} as const;

export const sharingRows: typeof own & typeof gossipSettings = { ...own, ...gossipSettings };
