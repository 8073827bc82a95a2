/**
 * The cluster as a replica sees it. The checks of `tocsin doctor` are pure code in `libs/cluster`, which cannot import
 * this file. So `doctor/report.ts` there has its own types and explains the fields. The compiler compares the two.
 */
import * as v from 'valibot';
import type { Endpoint, TypeOf } from '../endpoint.ts';
import { flagOr, missingReplicas, optionalReplicas, reading } from '../parameters.ts';
import { count, described, flag, labels, number, optionalFields, text, texts, word } from '../schemas.ts';

const onlyTrue = v.literal(true);
const named = { name: text, address: text };
const status = word(['disabled', 'settling', 'ready']);
const error = v.exactOptional(text);

const member = v.object({
  ...named,
  isSelf: flag,
  isTocsin: flag,
  isAbsent: flag,
  ...optionalFields({
    exchangesAlerts: flag,
    waitMs: number,
    roundTripMs: number,
    propagationMs: number,
    clockSkewMs: number,
    pausedMs: number,
    configurationHash: text,
    alerts: count,
    hasOtherAlerts: onlyTrue,
    tenantsHash: text,
    peersHash: text,
  }),
});

const probe = v.object({
  address: text,
  tcp: word([
    'answered',
    'refused',
    'silent',
    'unanswered',
    'interrupted',
    'closed',
    'plain',
    'encrypted',
    'tls',
    'no-tls',
    'http',
    'other',
  ]),
  ...optionalFields({ packetMs: number, carriesLarge: flag, isSelf: flag, told: v.array(v.object(named)) }),
});

const examination = v.object({
  at: number,
  address: text,
  label: text,
  isEncrypted: flag,
  lookups: v.array(v.object({ peer: text, addresses: texts, error })),
  probes: v.array(probe),
  bus: v.exactOptional(v.object({ kind: word(['redis', 'nats']), error })),
});

const tenant = v.object({
  name: text,
  configurationHash: text,
  ...optionalFields({
    reloadError: text,
    failing: texts,
    unconfirmed: texts,
    waiting: texts,
    deadLetters: texts,
    hasNoIntegrations: onlyTrue,
    replicaLabels: texts,
    senderClocks: texts,
    unrestricted: texts,
  }),
});

const health = v.object({
  hasDatabase: flag,
  schedulers: texts,
  tenants: v.array(tenant),
  tenantCount: count,
  ...optionalFields({
    receivers: v.array(v.object({ address: text, error })),
    omitted: word(['rights', 'limit']),
    deadLettersError: text,
    failedFeatures: texts,
  }),
});

const alerts = described(
  v.object({ count, hash: text, isProvisional: v.exactOptional(onlyTrue) }),
  'Alerts that have fired for a minute.',
);

const report = v.object({
  name: text,
  status,
  position: count,
  members: v.array(member),
  version: text,
  configurationHash: text,
  alerts,
  ...optionalFields({
    missingMembers: v.array(v.object({ ...named, since: number })),
    names: described(labels, 'With `fresh=true`, replicas have IDs, and these are their names.'),
    now: number,
    awaitedPeers: texts,
    isFresh: flag,
    tenantsHash: text,
    peersHash: text,
    health: described(health, 'The receivers replicas, and the configuration and deliveries of each tenant.'),
    examination: described(examination, 'What the names of peers resolve to, and what answers there.'),
    database: v.array(v.object({ replica: text, ...named, isUnseen: flag })),
    unappliedSilences: texts,
    unreadableFiles: texts,
    databaseTrouble: text,
    serviceLinks: v.object({ isInsecure: flag, problems: texts }),
    cell: v.object({
      name: text,
      first: text,
      revision: count,
      tenants: count,
      others: v.array(v.object({ name: text, tenants: count, error })),
      moves: texts,
      standIns: texts,
      cutOff: v.exactOptional(texts),
    }),
  }),
});

const messageCounts = v.object({
  since: described(
    number,
    'Earlier messages were not counted. This is less than a day ago if there were too many.',
  ),
  hours: described(
    v.array(v.object({ replica: text, at: number, count })),
    'Replicas with a shared database also count the messages of the others.',
  ),
});
export type MessageCounts = TypeOf<typeof messageCounts>;

const details = v.object({
  name: text,
  status,
  version: text,
  configurationHash: text,
  startedAt: number,
  alerts: described(count, 'The alerts of the tenant that have not ended.'),
  database: word(['none', 'working', 'unreachable']),
  messages: described(v.nullable(messageCounts), 'Delivered messages. Null while the ledger cannot be read.'),
  propagation: v.array(v.object({ at: number, delayMs: number })),
  schedulers: v.array(v.object({ name: text, lastAlertAt: number })),
  receivers: v.array(v.object({ address: text, isUnreachable: flag })),
});
export type ReplicaDetails = TypeOf<typeof details>;

/** What a replica answers when another one asks for its report. */
export const replicaDescription = v.object({ report, details });

export const getCluster = {
  ...reading,
  id: 'getCluster',
  path: 'cluster',
  summary: 'The cluster as this replica sees it: members, what it found at their addresses, what is wrong',
  description: 'Times are milliseconds since 1970.',
  parameters: v.object({
    fresh: flagOr(false, 'Examine the peers again. This takes some seconds if one is unreachable.'),
    replicas: optionalReplicas('`all`: adds what each replica reports, and compares the reports.'),
  }),
  output: v.object({
    ...report.entries,
    findings: v.array(
      v.object({ check: text, severity: word(['error', 'warning', 'notice']), seen: texts, fix: text }),
    ),
    ...optionalFields({
      alerts: described(alerts, 'Alerts that have fired for a minute. Absent for Prometheus Alertmanager.'),
      replicas: described(v.array(details), 'With `replicas=all`, what each replica reports about itself.'),
      missingReplicas,
      peerReports: described(
        v.array(report),
        'With `fresh=true` and `replicas=all`, those of other members.',
      ),
    }),
  }),
} satisfies Endpoint;
export type ShownCluster = TypeOf<typeof getCluster.output>;

export const deleteMissingMember = {
  id: 'dismissMissingMember',
  method: 'DELETE',
  path: 'cluster/missing',
  right: 'administer',
  action: 'member.dismiss',
  isAdminApi: false,
  summary: 'Stops reporting a member as missing, on all replicas',
  parameters: v.object({ name: described(text, 'The name of the member.') }),
  errors: { 404: 'No member with this name is missing.' },
} satisfies Endpoint;
