import { logSettings } from '@tocsin/runtime';
import { accessSettings } from '@tocsin/transport';

const own = {
  alertmanagerUrl: {
    type: 'list',
    flag: 'alertmanager.url',
    default: [],
    doc: 'URL of an alertmanager, like http://alertmanager-1:9093, or dns+http://alertmanager:9093 for all addresses of a name. Repeatable; at least one is required. Name every replica, not a load balancer. For several clusters, put the name of the cluster in front: eu=http://alertmanager-1.eu:9093.',
  },
  schedulerUrl: {
    type: 'list',
    flag: 'scheduler.url',
    default: [],
    doc: 'URL of a scheduler, like http://scheduler-1:9096, in the same forms as --alertmanager.url. Repeatable. Without it, the console shows no rules.',
  },
  backendCaFile: {
    type: 'path',
    flag: 'backend.ca-file',
    default: '',
    doc: 'File with the certificate authorities of backends that use https. Default: the public ones.',
  },
  clusterSecretFile: {
    type: 'path',
    flag: 'cluster.secret-file',
    default: '',
    doc: 'File with the secret that all services share. The gateway signs the identity of each caller with it. Without it, the backends treat every caller as anonymous.',
  },
  webListenAddress: {
    type: 'address',
    flag: 'web.listen-address',
    default: ':3000',
    doc: 'Address of the console, of all APIs and of /metrics.',
  },
  webExternalUrl: {
    type: 'url',
    flag: 'web.external-url',
    schemes: ['http', 'https'],
    default: '',
    doc: 'URL under which people open the console. Give the alertmanagers and schedulers the same one, so that links in notifications lead here. Default: the name of this host and the port.',
  },
  webRoutePrefix: {
    type: 'string',
    flag: 'web.route-prefix',
    default: '',
    doc: 'Prefix of all paths. Default: the path of --web.external-url.',
  },
  webConfigFile: {
    type: 'path',
    flag: 'web.config.file',
    default: '',
    doc: 'File that can enable TLS and passwords for the HTTP port, in the format of Prometheus.',
  },
} as const;

/** All settings of the gateway. */
export const settings: typeof own & typeof accessSettings & typeof logSettings = {
  ...own,
  ...accessSettings,
  ...logSettings,
};
