/**
 * @module cluster/doctor/checks
 *
 * All problems of a cluster that Tocsin can recognise, how to recognise each, and what to do about it. The
 * same table serves `tocsin doctor`, running replicas, and `GET /api/v2/tocsin/cluster`. Each check is a pure
 * function of the observations.
 *
 * One problem should lead to one finding. Checks that only recognise a symptom are therefore skipped once a
 * cause was found.
 */
import { compareUtf8 } from '@tocsin/wire';
import {
  cellsWithoutReplicas,
  differingTables,
  mergedCells,
  observationsByCell,
  unreachableCells,
} from './cells.ts';
import {
  differing,
  differingAlerts,
  differingTenants,
  hashesOf,
  mergedClusters,
  partsOf,
  skewsOf,
} from './comparisons.ts';
import type {
  CheckName,
  Examination,
  Finding,
  Observations,
  SchedulerReport,
  SchedulerTenant,
  Severity,
  TenantReport,
  Unanswered,
} from './report.ts';
import { counted, list, Scene, unique, type ObservedAddress } from './scene.ts';

interface Check {
  readonly severity: Severity;
  readonly fix: string;
  /** The problem keeps replicas from joining the same cluster. */
  readonly isSplitting?: true;
  /**
   * Recognises only that replicas are separated, whatever the cause. Used if no cause was found; the first
   * one wins.
   */
  readonly isSymptom?: true;
  /** The check is skipped if one of these, which come before it, has found the real cause. */
  readonly unless?: readonly CheckName[];
  /**
   * A restart or a reload can cause this for a moment, so `tocsin doctor` waits to see whether it lasts. With
   * `by-address`, it must last for the same address.
   */
  readonly isTransient?: true | 'by-address';
  /** The check compares the replicas of all cells. The others look at one cell at a time. */
  readonly isAcrossCells?: true;
  detect(scene: Scene): readonly string[];
}

/** In the order of reporting. The names are public: they are labels of `tocsin_cluster_findings`. */
export const checks: Readonly<Record<CheckName, Check>> = {
  'api-silent': {
    severity: 'error',
    isTransient: 'by-address',
    fix: 'Start that alertmanager, or correct its URL. If the request has timed out, it may be paused or short of CPU.',
    detect: (scene) =>
      withoutAnswer(scene, ({ kind, reason }) => kind === 'alertmanager' && reason === 'failed'),
  },
  'api-refused': {
    severity: 'error',
    fix: 'Log in with --token-file or --http.config.file. The role viewer is enough; to check everything, it must apply to all tenants and labels.',
    detect: (scene) => withoutAnswer(scene, ({ reason }) => reason === 'refused'),
  },
  'bus-login': {
    severity: 'error',
    isSplitting: true,
    fix: 'Correct --cluster.redis-password and --cluster.redis-username (for NATS: --cluster.nats-password, --cluster.nats-username or --cluster.nats-credentials-file) and restart that replica, or give its user the missing permission. Until then, people are notified twice.',
    detect: (scene) => busErrors(scene, true),
  },
  'bus-unreachable': {
    severity: 'error',
    isTransient: true,
    isSplitting: true,
    fix: 'Start the server, or correct --cluster.redis-address or --cluster.nats-url and their TLS settings. The replicas reconnect by themselves. Until then, people may be notified twice.',
    detect: (scene) => busErrors(scene, false),
  },
  'short-of-cpu': {
    severity: 'warning',
    isTransient: true,
    isSplitting: true,
    fix: 'Raise or remove its CPU limit, or move it to a machine with less load. Until then, notifications may be late or arrive twice, and its network and clock cannot be checked.',
    detect: (scene) => [
      ...[...scene.shortOfCpu.values()].map(
        ({ name, pausedMs = 0 }) =>
          `${name} is short of CPU: it pauses again and again, for up to ${(pausedMs / 1000).toFixed(1)} s`,
      ),
      ...unique(
        scene
          .observed(
            ({ observer, probe }) => probe.tcp === 'interrupted' && !scene.shortOfCpu.has(observer.name),
          )
          .map(({ who }) => `${who} got no CPU time for a while when it checked the cluster ports`),
      ),
    ],
  },
  'replica-paused': {
    severity: 'error',
    isTransient: 'by-address',
    isSplitting: true,
    fix: 'The process there is probably paused or short of CPU. Resume or restart it, or give it more CPU. If it runs normally, check the port in --cluster.peer and any proxy in front of it.',
    detect: (scene) =>
      unique(
        scene
          .observed((entry) => entry.probe.tcp === 'unanswered' && !scene.isSlow(entry))
          .map(({ probe }) => `${scene.nameOf(probe.address)} accepts connections but does not answer`),
      ),
  },
  'peer-unresolved': {
    severity: 'error',
    isTransient: 'by-address',
    isSplitting: true,
    fix: 'Correct --cluster.peer or create the DNS record. In Kubernetes, use a headless service with publishNotReadyAddresses: true.',
    detect: ({ lookups }) =>
      lookups
        .filter(({ lookup }) => lookup.addresses.length === 0)
        .map(
          ({ who, lookup: { peer, error = 'none in the answer' } }) =>
            `${who}: ${peer} has no address (${error})`,
        ),
  },
  'peer-is-self': {
    severity: 'warning',
    isTransient: true,
    isSplitting: true,
    fix: 'List the other replicas in --cluster.peer; in Kubernetes, use a headless service (clusterIP: None). A single replica does not need --cluster.peer.',
    detect: (scene) =>
      scene.alone.flatMap((observer) => {
        const all = observer.examination.lookups.flatMap(({ addresses }) => addresses);
        const isSelf = all.length > 0 && all.every((address) => scene.isOwn(observer, address));
        return isSelf ? [`${observer.who}: --cluster.peer leads to itself only (${list(all)})`] : [];
      }),
  },
  'peer-stale': {
    severity: 'warning',
    isTransient: 'by-address',
    fix: 'Remove the old address from DNS. If DNS records are created automatically, reduce their time to live.',
    detect: (scene) =>
      scene
        .observed((entry) => scene.isStale(entry))
        .map(
          ({ who, probe, peer = '' }) =>
            `${who}: ${peer} also resolves to ${probe.address}, where no alertmanager runs`,
        ),
  },
  'peer-left': {
    severity: 'notice',
    fix: 'Start that replica again. If it was removed on purpose, remove it from --cluster.peer or DNS, too.',
    detect: ({ replicas }) =>
      merged(replicas, ({ leftPeers = [] }) =>
        leftPeers.map((peer) => `${peer} was shut down, but is still a peer`),
      ),
  },
  'port-closed': {
    severity: 'error',
    isTransient: 'by-address',
    isSplitting: true,
    fix: 'Start the alertmanager there, or change the port in --cluster.peer to that of its --cluster.listen-address (default 9094).',
    detect: (scene) =>
      unreached(scene, 'refused').map(
        ({ who, probe }) => `${who}: nothing listens on ${scene.nameOf(probe.address)}`,
      ),
  },
  'tcp-blocked': {
    severity: 'error',
    isTransient: 'by-address',
    isSplitting: true,
    fix: 'Allow TCP on the cluster port in both directions in firewalls, security groups and network policies, or start the machine.',
    detect: (scene) =>
      unreached(scene, 'silent').map(
        ({ who, probe }) => `${who}: no connection to ${scene.nameOf(probe.address)}`,
      ),
  },
  'other-service': {
    severity: 'error',
    isSplitting: true,
    fix: 'Point --cluster.peer to the cluster port (--cluster.listen-address, usually 9094), not to the web port.',
    detect: (scene) =>
      scene
        .observed(({ probe: { tcp } }) => tcp === 'http' || tcp === 'other')
        .map(({ who, probe: { address, tcp } }) =>
          tcp === 'http' ? `${who}: ${address} speaks HTTP` : `${who}: ${address} speaks another protocol`,
        ),
  },
  label: {
    severity: 'error',
    isSplitting: true,
    fix: 'Set the same --cluster.label on all replicas of this cluster, and restart those that had another one.',
    detect: (scene) => {
      const lines = differing(labelsOf(scene), (label) => `--cluster.label=${JSON.stringify(label)}`);
      if (lines.length > 0) return lines;
      return scene
        .observed((entry) => entry.probe.tcp === 'plain' && labelOf(entry) !== '')
        .map(
          (entry) =>
            `${entry.who} has --cluster.label=${JSON.stringify(labelOf(entry))}, ${entry.probe.address} none`,
        );
    },
  },
  tls: {
    severity: 'error',
    isSplitting: true,
    fix: 'Set --cluster.tls-config on all replicas or on none. Each certificate must contain the address of its replica.',
    detect: (scene) =>
      scene
        .observed(({ probe: { tcp } }) => tcp === 'tls' || tcp === 'no-tls')
        .map(({ who, probe: { address, tcp } }) =>
          tcp === 'tls' ? `${who}: ${address} wants TLS` : `${who}: no TLS connection to ${address}`,
        ),
  },
  encryption: {
    severity: 'error',
    isSplitting: true,
    fix: 'Set the same --cluster.secret-file and --cluster.gossip-encryption on all replicas.',
    detect: (scene) => {
      const lines = differing(encryptionOf(scene), (isOn) => `${isOn ? 'with' : 'without'} encryption`);
      if (lines.length > 0) return lines;
      return scene
        .observed(
          (entry) =>
            entry.probe.tcp === 'encrypted' || (entry.probe.tcp === 'plain' && labelOf(entry) === ''),
        )
        .map(
          ({ who, probe: { tcp, address } }) =>
            `${who}: ${address} speaks ${tcp === 'plain' ? 'without' : 'with'} encryption`,
        );
    },
  },
  'not-admitted': {
    severity: 'error',
    isTransient: 'by-address',
    isSplitting: true,
    fix: 'Compare --cluster.label, --cluster.secret-file and --cluster.tcp-only of both. Members do not answer if these differ.',
    detect: (scene) =>
      isMixed(labelsOf(scene)) || isMixed(encryptionOf(scene))
        ? []
        : scene
            .observed(({ probe }) => probe.tcp === 'closed')
            .map(
              ({ who, probe }) =>
                `${who}: ${scene.nameOf(probe.address)} closes connections without an answer`,
            ),
  },
  'duplicate-name': {
    severity: 'error',
    isTransient: true,
    isSplitting: true,
    fix: 'Set a different --cluster.peer-name on each replica, or none.',
    detect: (scene) => scene.sharedNames(),
  },
  'shared-address': {
    severity: 'error',
    isTransient: true,
    isSplitting: true,
    fix: 'Set --cluster.advertise-address on each replica to the address of its host and the port that is published there, for TCP and UDP. Containers on different hosts often have the same address.',
    detect: (scene) => scene.sharedAddresses(),
  },
  'advertise-address': {
    severity: 'error',
    isTransient: true,
    unless: ['shared-address'],
    isSplitting: true,
    fix: 'Set --cluster.advertise-address=IP:PORT on that replica to an address that the other replicas can reach.',
    detect: (scene) => [...scene.loopbackMembers(), ...scene.hiddenMembers()],
  },
  'virtual-address': {
    severity: 'warning',
    isTransient: 'by-address',
    unless: ['shared-address'],
    isSplitting: true,
    fix: 'Point --cluster.peer to the replicas themselves, not to a load balancer. In Kubernetes, use a headless service (clusterIP: None).',
    detect: (scene) =>
      scene
        .observed((entry) => scene.isVirtual(entry))
        .map(
          ({ who, probe, peer = '' }) =>
            `${who}: ${peer} leads to ${probe.address}, which is not the address of a member`,
        ),
  },
  'udp-blocked': {
    severity: 'error',
    isTransient: 'by-address',
    isSplitting: true,
    fix: 'Allow UDP as well as TCP on the cluster port in both directions, in firewalls, security groups, services and published ports.',
    detect: (scene) =>
      links(scene, ({ probe }) => probe.tcp === 'answered' && probe.packetMs === undefined).map(
        (link) => `packets (UDP) do not pass between ${link}; connections (TCP) do`,
      ),
  },
  'packet-size': {
    severity: 'error',
    isTransient: 'by-address',
    fix: 'Increase the MTU of the network between them (VPN, overlay, tunnel) to 1450 or more, or allow fragmented packets.',
    detect: (scene) =>
      links(scene, ({ probe }) => probe.carriesLarge === false).map(
        (link) => `packets of 1400 bytes get lost between ${link}; small ones pass`,
      ),
  },
  'clock-skew': {
    severity: 'error',
    fix: 'Synchronise the clocks of all machines, for example with chrony or systemd-timesyncd.',
    detect: ({ replicas, shortOfCpu }) => skewsOf(replicas, shortOfCpu),
  },
  'sender-clock': {
    severity: 'error',
    fix: 'Synchronise the clocks of the sender and the alertmanagers, for example with chrony or systemd-timesyncd. If they are right, the sender is minutes behind with its queue, or its endsAt is too early for its repeats. The check reacts when an alert twice in a row expires before its repeat, or arrives more than 10 seconds after its end. With the defaults of Prometheus, that is a clock that is behind by 2 to 3 minutes or more. A clock that is ahead is found from about 1 to 2 minutes on, and that of a scheduler from 1 minute in either direction. The finding disappears 5 minutes after the last such alert.',
    detect: (scene) => ofTenants(scene, ({ senderClocks }) => senderClocks),
  },
  'secret-file': {
    severity: 'error',
    fix: 'Create the file on the machine of that alertmanager, or allow its user to read it. No reload is needed. Until then, these notifications fail.',
    detect: ({ replicas }) =>
      replicas.flatMap(({ name, unreadableFiles = [] }) => unreadableFiles.map((line) => `${name}: ${line}`)),
  },
  'feature-errors': {
    severity: 'error',
    fix: 'This is a bug in Tocsin. Search the log of that replica for "A feature failed", and report the error. Notifications are still sent, but without that feature, so an escalation may be missing. The finding disappears 15 minutes after the last error.',
    detect: ({ replicas }) =>
      merged(replicas, ({ health }) =>
        (health?.failedFeatures ?? []).map((name) => `the feature ${name} has failed`),
      ),
  },
  'receivers-unreachable': {
    severity: 'error',
    isTransient: 'by-address',
    fix: 'Start that receivers replica, or correct --receivers.address. Notifications wait while no replica is reachable.',
    detect: ({ replicas }) =>
      merged(replicas, ({ health }) =>
        health?.receivers?.length === 0
          ? ['no receivers replica was found in DNS']
          : (health?.receivers ?? []).flatMap(({ address, error }) =>
              error === undefined ? [] : [`cannot reach ${address}: ${causeOf(error)}`],
            ),
      ),
  },
  'notifications-failing': {
    severity: 'error',
    isTransient: true,
    fix: 'Repair the destination, or correct the settings of the receiver and reload. Then confirm it with tocsin receivers test NAME. Notifications are retried as long as their alerts fire.',
    detect: (scene) => ofTenants(scene, ({ failing }) => failing),
  },
  'notifications-unconfirmed': {
    severity: 'warning',
    fix: 'Check with tocsin receivers test NAME whether messages arrive. If not, configure the URL that the redirect leads to, often the same one with https, and reload. Some services answer with a redirect after they have taken the message; then nothing is wrong.',
    detect: (scene) => ofTenants(scene, ({ unconfirmed }) => unconfirmed),
  },
  'notifications-waiting': {
    severity: 'warning',
    isTransient: true,
    unless: ['notifications-failing', 'receivers-unreachable'],
    fix: 'They are sent as soon as possible. If this lasts, raise the rate_limit of the receiver, or send fewer messages with a shorter group_by.',
    detect: (scene) => ofTenants(scene, ({ waiting }) => waiting),
  },
  'dead-letters': {
    severity: 'warning',
    fix: 'These notifications have reached nobody, or not all recipients. Read them with tocsin deadletter list. Then send each again with tocsin deadletter replay ID, or delete it with tocsin deadletter drop ID.',
    detect: (scene) => ofTenants(scene, ({ deadLetters }) => deadLetters),
  },
  'scheduler-unreachable': {
    severity: 'error',
    isTransient: 'by-address',
    fix: 'Start that scheduler, or correct --scheduler.url.',
    detect: (scene) =>
      withoutAnswer(scene, ({ kind, reason }) => kind === 'scheduler' && reason === 'failed'),
  },
  'scheduler-delivery': {
    severity: 'error',
    isTransient: 'by-address',
    fix: 'Start that alertmanager, or correct --alertmanager.address (the gRPC port), --tenant and --cluster.secret-file of the scheduler. If a tenant is not configured, add its file to --tenants.path of the alertmanagers. The scheduler keeps its alerts and sends them then.',
    detect: ({ schedulers }) => ofSchedulers(schedulers, deliveryErrors),
  },
  'no-integrations': {
    severity: 'warning',
    fix: 'Add an integration to a receiver that a route uses. Until then, nobody is notified of these alerts.',
    detect: (scene) =>
      ofTenants(scene, ({ hasNoIntegrations }) =>
        hasNoIntegrations === true ? ['alerts are firing, but no route leads them to an integration'] : [],
      ),
  },
  'evaluation-off': {
    severity: 'error',
    fix: "Remove --no-evaluation.execute-alerts. If the scheduler reads Grafana's settings, check execute_alerts and disabled_orgs there. Then restart it.",
    detect: ({ schedulers }) =>
      ofSchedulers(schedulers, ({ isEvaluating, rules }) =>
        isEvaluating === false && rules > 0 ? ['evaluates none of its rules'] : [],
      ),
  },
  'rules-differ': {
    severity: 'warning',
    isTransient: true,
    fix: 'Give all schedulers the same rule files and the same --database.url, and reload each. A rule that only one of them has stops when that one does.',
    detect: ({ schedulers }) => [
      ...differing(
        new Map(
          schedulers.flatMap(({ name, rulesHash }) => (rulesHash === undefined ? [] : [[name, rulesHash]])),
        ),
        (hash) => `rules ${hash}`,
      ),
      ...differingRulesOfTenants(schedulers),
    ],
  },
  'rule-routing': {
    severity: 'warning',
    isTransient: true,
    fix: 'Create it again, or change the notification settings of the rule. Until then, its alerts go to the default contact point.',
    detect: ({ schedulers }) => ofSchedulers(schedulers, ({ unknownRouting = [] }) => unknownRouting),
  },
  'rule-files': {
    severity: 'error',
    fix: 'Correct the files, check them with tocsin rules check, and reload the schedulers. Until then, the last valid version of a file is used, but only until the scheduler restarts.',
    detect: ({ schedulers }) => ofSchedulers(schedulers, ({ invalidFiles }) => invalidFiles),
  },
  'rules-failing': {
    severity: 'error',
    isTransient: true,
    fix: 'Repair the data source, or correct the query. Until then, these rules cannot detect anything.',
    detect: ({ schedulers }) => ofSchedulers(schedulers, ({ failingRules }) => failingRules),
  },
  'cells-merged': {
    severity: 'error',
    isTransient: true,
    isAcrossCells: true,
    fix: 'Give each cell its own --cluster.label, or its own prefix on Redis or NATS, and list only its own replicas in --cluster.peer. Until then, notifications are late, because replicas wait for members that do not have the tenant.',
    detect: ({ replicas }) => mergedCells(replicas),
  },
  'cell-down': {
    severity: 'error',
    isTransient: true,
    isAcrossCells: true,
    fix: 'Start the replicas of that cell, or correct their --cell.address. Until then, other cells notify of firing alerts of these tenants, but send no "resolved", and silences cannot be changed.',
    detect: ({ replicas }) =>
      [...cellsWithoutReplicas(replicas)].map(
        ([cell, tenants]) => `cell ${cell} has ${counted(tenants, 'tenant')}, but no replica that answers`,
      ),
  },
  'cell-unreachable': {
    severity: 'error',
    isTransient: true,
    isAcrossCells: true,
    fix: 'Open the gRPC port between the cells, and check --cell.address and --cluster.secret-file. Until then, people may be notified twice. If the cell was shut down on purpose, run tocsin cell remove.',
    detect: ({ replicas }) => unreachableCells(replicas),
  },
  'cell-clock': {
    severity: 'error',
    isAcrossCells: true,
    fix: 'Synchronise the clocks of the machines of all cells, for example with chrony or systemd-timesyncd. Until then, silences and time intervals begin and end at wrong times in the cell that is wrong, ends may be notified late, and tenants only move with --force.',
    detect: ({ replicas }) =>
      merged(replicas, ({ cell }) =>
        (cell?.others ?? []).flatMap(({ aheadMs, name }) =>
          aheadMs === undefined
            ? []
            : `the clock of cell ${name} is ${Math.round(Math.abs(aheadMs) / 1000)} s ${aheadMs > 0 ? 'ahead' : 'behind'}`,
        ),
      ),
  },
  'move-cut-off': {
    severity: 'error',
    isTransient: true,
    isAcrossCells: true,
    fix: 'Start or repair that cell. If it is lost, run tocsin tenant move NAME --to CELL --force with the cell that still works. Until then, incidents of these tenants stay open, because the other cell may have further alerts of them.',
    detect: ({ replicas }) => merged(replicas, ({ cell }) => cell?.cutOff ?? []),
  },
  'cell-stands-in': {
    severity: 'warning',
    isAcrossCells: true,
    fix: 'The cell of these tenants did not accept their alerts. Repair it; the finding then disappears by itself. Until then, people may be notified twice.',
    detect: ({ replicas }) => merged(replicas, ({ cell }) => cell?.standIns ?? []),
  },
  'cell-table': {
    severity: 'warning',
    isTransient: true,
    isAcrossCells: true,
    fix: 'A replica has an outdated table of cells, so alerts take detours. Check its database, or use the same --cell.table-file everywhere. All cells need the same first name in --cell.initial.',
    detect: ({ replicas }) => differingTables(replicas),
  },
  'tenant-moving': {
    severity: 'warning',
    isTransient: true,
    isAcrossCells: true,
    fix: 'If tocsin tenant move is not running, the move was interrupted. Run the same command again to continue it, or with --undo. Until then, both cells have the tenant.',
    detect: ({ replicas }) => unique(replicas.flatMap(({ cell }) => cell?.moves ?? [])),
  },
  'two-clusters': {
    severity: 'error',
    isTransient: true,
    fix: 'Two clusters have merged, and share alerts and silences. Give each its own --cluster.label, remove addresses of the other one from --cluster.peer, and restart the replicas. Then review the silences.',
    detect: ({ replicas }) => mergedClusters(replicas),
  },
  'configuration-invalid': {
    severity: 'error',
    fix: 'Correct the configuration, check it with tocsin check-config, and reload. Do not restart the replica before that.',
    detect: (scene) =>
      ofTenants(scene, ({ reloadError }) => (reloadError === undefined ? [] : [reloadError])),
  },
  configuration: {
    severity: 'warning',
    isAcrossCells: true,
    isTransient: true,
    unless: ['two-clusters'],
    fix: 'Use the same configuration on all replicas, and reload each. If they are not meant to be one cluster, give each cluster its own --cluster.label, or its own prefix on Redis or NATS. With --config.owner=api, all need this flag, and the same database and key.',
    detect: ({ replicas }) =>
      differing(hashesOf(replicas, 'configurationHash'), (hash) => `configuration ${hash}`),
  },
  tenants: {
    severity: 'warning',
    isTransient: true,
    isAcrossCells: true,
    unless: ['two-clusters'],
    fix: 'Put the same files into --tenants.path of all replicas, and reload each.',
    detect: ({ replicas }) => differingTenants(replicas),
  },
  'alerts-incomplete': {
    severity: 'warning',
    isTransient: true,
    fix: 'Wait until it has them all. If that takes more than a few minutes, give these replicas more CPU, and check the network between them. Until then, alerts may be missing from its pages and notifications, and people may be notified of alerts that should be inhibited.',
    detect: ({ replicas }) =>
      replicas.flatMap(({ name, awaitedPeers }) =>
        awaitedPeers === undefined ? [] : [`${name} is still fetching alerts from ${list(awaitedPeers)}`],
      ),
  },
  alerts: {
    severity: 'error',
    isTransient: true,
    unless: [
      'alerts-incomplete',
      'two-clusters',
      'tenants',
      'bus-login',
      'bus-unreachable',
      'shared-address',
    ],
    fix: 'Let every Prometheus send to every replica, or encrypt gossip so that replicas exchange alerts.',
    detect: ({ replicas }) => differingAlerts(replicas),
  },
  'replica-label': {
    severity: 'warning',
    fix: 'People get each of these alerts twice. Remove the label with the action labeldrop in alert_relabel_configs, either in every prometheus.yml or in --alerts.relabel-config-file of the alertmanagers. The finding disappears when the old alerts have ended.',
    detect: (scene) => ofTenants(scene, ({ replicaLabels }) => replicaLabels),
  },
  'alert-exchange': {
    severity: 'notice',
    fix: 'Encrypt gossip (--cluster.secret-file), or set a password for Redis or NATS. Until then, every Prometheus must send to every replica.',
    unless: ['alerts'],
    detect: ({ replicas }) =>
      replicas
        .filter(({ members }) => members.filter(({ isTocsin }) => isTocsin).length > 1)
        .filter(({ members }) => members.some((each) => each.isSelf && each.exchangesAlerts === false))
        .map(
          ({ name }) =>
            `${name} does not exchange alerts with other replicas: its API requires a login, but anyone could read what replicas send to each other`,
        ),
  },
  'silence-not-applied': {
    severity: 'warning',
    fix: 'Expire the silence and create one with simpler patterns. Until then, it does not silence any alerts.',
    detect: ({ replicas }) => unique(replicas.flatMap(({ unappliedSilences = [] }) => unappliedSilences)),
  },
  database: {
    severity: 'error',
    fix: 'Fix the problem that the message names. In the meantime, the replica continues with its files and peers. It does not need a restart.',
    detect: ({ replicas, schedulers }) =>
      [...replicas, ...schedulers].flatMap(({ name, databaseTrouble }) =>
        databaseTrouble === undefined ? [] : [`${name} cannot use its database: ${databaseTrouble}`],
      ),
  },
  'service-links': {
    severity: 'error',
    fix: 'If there was no TLS handshake in time, that process may be paused or short of CPU; resume or restart it, and check the network. Otherwise, use the same --cluster.secret-file for all schedulers, alertmanagers and receivers.',
    detect: ({ replicas }) => linkProblems(replicas, false),
  },
  'grpc-insecure': {
    severity: 'warning',
    fix: 'Remove --grpc.insecure once all schedulers, alertmanagers and receivers have the same --cluster.secret-file.',
    detect: ({ replicas }) => [
      ...replicas
        .filter(({ serviceLinks }) => serviceLinks?.isInsecure === true)
        .map(({ name }) => `${name}: anyone who can connect to the gRPC port can use it`),
      ...linkProblems(replicas, true),
    ],
  },
  'data-source-rights': {
    severity: 'warning',
    fix: 'Give the data source a user who may only read. Tocsin refuses the statements that it knows to write, but only the database can stop every editor of rules from changing data.',
    detect: ({ schedulers }) => ofSchedulers(schedulers, ({ writableSources = [] }) => writableSources),
  },
  'unrestricted-receivers': {
    severity: 'notice',
    fix: 'These receivers were stored before the upgrade, so they may still reach private addresses and use credentials of the machine. Review them. Each is restricted as soon as one of its settings changes. If the tenant may keep these rights, add it to --tenants.trusted.',
    detect: (scene) => ofTenants(scene, ({ unrestricted }) => unrestricted),
  },
  'bus-split': {
    severity: 'error',
    isTransient: true,
    isSymptom: true,
    fix: 'Use the same server on all replicas, with the same --cluster.redis-db and --cluster.redis-prefix, or --cluster.nats-prefix. At the moment each part notifies separately.',
    detect: ({ replicas }) =>
      replicas.some(({ examination }) => examination?.bus !== undefined)
        ? [...separateClusters(replicas), ...unseenReplicas(replicas)]
        : [],
  },
  'unseen-replica': {
    severity: 'error',
    isTransient: 'by-address',
    isSymptom: true,
    fix: 'Open the cluster port between the replicas, and list all or none of them in --cluster.peer. They share a database but not a cluster, so people are notified twice.',
    detect: ({ replicas }) => unseenReplicas(replicas),
  },
  split: {
    severity: 'error',
    isTransient: true,
    isSymptom: true,
    fix: 'List the replicas in --cluster.peer of each other. At the moment each part notifies separately.',
    detect: ({ replicas }) => separateClusters(replicas),
  },
  alone: {
    severity: 'error',
    isTransient: true,
    isSymptom: true,
    fix: 'Wait a minute if it has just started. Then read its log with --log.level=debug, which says why it could not join its peers.',
    detect: ({ alone }) => alone.map(({ who }) => `${who} has peers configured but is the only member`),
  },
  // A replica that cannot be reached also looks like a foreign peer, so this is only checked without other
  // findings.
  'foreign-member': {
    severity: 'notice',
    isSymptom: true,
    fix: 'Nothing to do. Features that only Tocsin has, such as acknowledged log entries, work when all members are Tocsin replicas.',
    detect: foreignMembers,
  },
  version: {
    severity: 'notice',
    isAcrossCells: true,
    fix: 'Finish the upgrade, so that all replicas have the same version.',
    detect: ({ replicas }) => {
      const ours = replicas.filter(({ members }) => members.every((each) => !each.isSelf || each.isTocsin));
      const versions = new Map(ours.map(({ name, version }) => [name, version]));
      return differing(versions, (version) => `version ${version}`);
    },
  },
  outside: {
    severity: 'notice',
    unless: ['shared-address'],
    fix: 'Run this on a machine of the cluster to check the ports from there.',
    detect: ({ isOutside }) =>
      isOutside
        ? ['this machine cannot reach any cluster port; the findings are based on what the replicas report']
        : [],
  },
};

export const checkNames: readonly CheckName[] = Object.keys(checks);

/** Returns the most serious causes first, and nothing for a healthy cluster. */
export function findingsOf(observations: Observations): readonly Finding[] {
  const whole = new Scene(observations);
  const ofCells = observationsByCell(observations).map((cell) =>
    detectAll(cell === observations ? whole : new Scene(cell), whole),
  );
  return Object.entries(checks).flatMap(([check, { severity, fix }]) => {
    const seen = unique(ofCells.flatMap((lines) => lines.get(check) ?? []));
    return seen.length === 0 ? [] : [{ check, severity, seen: shortened(seen), fix }];
  });
}

function detectAll(cell: Scene, whole: Scene): ReadonlyMap<CheckName, readonly string[]> {
  const found = new Map<CheckName, readonly string[]>();
  let isExplained = false;
  for (const [check, { isAcrossCells, isSplitting, isSymptom, unless, detect }] of Object.entries(checks)) {
    if (unless?.some((cause) => found.has(cause))) continue;
    if (isSymptom === true && isExplained) continue;
    const seen = detect(isAcrossCells ? whole : cell);
    if (seen.length === 0) continue;
    found.set(check, seen);
    if (isSplitting === true || isSymptom === true) isExplained = true;
  }
  return found;
}

const LINES_MAX = 20;

/** Cuts a long list of problems, and says how many were left out. */
export const shortened = (lines: readonly string[]): readonly string[] =>
  lines.length <= LINES_MAX
    ? lines
    : [...lines.slice(0, LINES_MAX - 1), `and ${lines.length - LINES_MAX + 1} more`];

/**
 * Returns the lines of a finding that an earlier check has seen, too. During a rolling restart, one address after the
 * other is unreachable, which is not a lasting problem. Only the first address in a line is compared, because numbers
 * and errors change.
 */
export function lastingLines({ check, seen }: Finding, earlier: readonly Finding[]): readonly string[] {
  const before = earlier.find((each) => each.check === check)?.seen;
  if (before === undefined) return [];
  const addressIn = (line: string): string | undefined => /[\w.\]-]+:\d+/.exec(line)?.[0];
  const addresses = new Set(before.map(addressIn));
  return checks[check]?.isTransient === 'by-address'
    ? seen.filter((line) => addresses.has(addressIn(line)))
    : seen;
}

/**
 * With `--grpc.insecure`, services connect despite these problems, but would not after the flag is removed.
 */
const linkProblems = (replicas: Scene['replicas'], isInsecure: boolean): readonly string[] =>
  replicas.flatMap(({ name, serviceLinks }) =>
    serviceLinks?.isInsecure === isInsecure
      ? serviceLinks.problems.map((problem) => `${name}: ${problem}`)
      : [],
  );

const unseenReplicas = (replicas: Scene['replicas']): readonly string[] =>
  replicas.flatMap(({ name, database = [] }) =>
    database
      .filter(({ isUnseen }) => isUnseen)
      .map((other) => {
        const address = other.address === '' ? '' : ` (${other.address})`;
        return `${name} does not see ${other.name}${address}, which uses the same database`;
      }),
  );

/** A member that answers a packet later than this is paused or short of CPU. */
const LATE_ANSWER_MS = 1000;

/** A replica that was declared dead during a pause looks foreign to a peer until it has greeted that peer again. */
function foreignMembers({ all, replicas }: Scene): readonly string[] {
  const late = new Set(
    all.flatMap(({ probe }) => ((probe.packetMs ?? 0) > LATE_ANSWER_MS ? [probe.address] : [])),
  );
  // The report that is made up for a Prometheus Alertmanager has no hash, and only guesses what its peers are.
  const known = replicas
    .filter(({ configurationHash }) => configurationHash !== '')
    .flatMap(({ members }) => members);
  return unique(
    replicas
      .flatMap(({ members }) => members)
      .filter(({ isTocsin, name }) => !isTocsin && !known.some((each) => each.isTocsin && each.name === name))
      .filter(({ address }) => !late.has(address))
      .map(({ name, address }) => `${name} (${address}) is another Alertmanager`),
  );
}

function separateClusters(replicas: Scene['replicas']): readonly string[] {
  const parts = partsOf(replicas);
  return parts.length < 2 ? [] : parts.map((names) => `separate cluster: ${list(names)}`);
}

const withoutAnswer = ({ unanswered }: Scene, matches: (server: Unanswered) => boolean): readonly string[] =>
  unanswered.filter(matches).map(({ url, error }) => `${url}: ${error}`);

/** Redis and NATS use these words when they refuse a user. */
const REFUSED_LOGIN =
  /WRONGPASS|NOAUTH|NOPERM|\bAUTH\b|invalid password|authori[sz]ation|authentication|permissions? violation/i;

const busErrors = ({ replicas }: Scene, isLogin: boolean): readonly string[] =>
  merged(replicas, ({ examination }) => {
    const { kind, error } = examination?.bus ?? {};
    if (error === undefined || REFUSED_LOGIN.test(error) !== isLogin) return [];
    return [`cannot use ${kind === 'redis' ? 'Redis' : 'NATS'}: ${error}`];
  });

/** Removes the method and the address from the error of a gRPC call. */
const causeOf = (error: string): string => error.replace(/^\/tocsin\S+ at \S+: (?:Error: )?/, '');

/** An alertmanager that also fails for the default tenant is not listed again for each of the others. */
function deliveryErrors(tenant: SchedulerTenant, scheduler: SchedulerReport): readonly string[] {
  const { alertmanagers, rules } = tenant;
  const isListed = (address: string): boolean =>
    tenant !== scheduler &&
    scheduler.alertmanagers.some((each) => each.address === address && each.error !== undefined);
  if (alertmanagers.length === 0 && rules > 0) return ['knows no alertmanager'];
  return alertmanagers.flatMap(({ address, error }) =>
    error === undefined || isListed(address) ? [] : [`cannot send alerts to ${address}: ${causeOf(error)}`],
  );
}

/** Lists a line once, after the names of all processes that report it. */
function merged<T extends { readonly name: string }>(
  reports: readonly T[],
  linesOf: (report: T) => readonly string[],
): readonly string[] {
  const names = new Map<string, readonly string[]>();
  for (const report of reports)
    for (const line of unique(linesOf(report))) names.set(line, [...(names.get(line) ?? []), report.name]);
  return [...names].map(([line, all]) => `${list(all)}: ${line.trim().replaceAll('\n', '; ')}`);
}

const ofSchedulers = (
  schedulers: Scene['schedulers'],
  linesOf: (tenant: SchedulerTenant, scheduler: SchedulerReport) => readonly string[],
): readonly string[] =>
  merged(schedulers, (scheduler) => [
    ...linesOf(scheduler, scheduler),
    ...(scheduler.tenants ?? []).flatMap((tenant) =>
      linesOf(tenant, scheduler).map((line) => `tenant ${tenant.name}: ${line}`),
    ),
  ]);

function differingRulesOfTenants(schedulers: Scene['schedulers']): readonly string[] {
  const all = schedulers.flatMap(({ name, tenants }) =>
    tenants === undefined
      ? []
      : { name, hashes: new Map(tenants.map((each) => [each.name, each.rulesHash])) },
  );
  return unique(all.flatMap(({ hashes }) => [...hashes.keys()])).flatMap((tenant) =>
    differing(
      new Map(all.map(({ hashes, name }) => [name, hashes.get(tenant) ?? ''])),
      (hash) => `tenant ${tenant}: ${hash === '' ? 'not loaded' : `rules ${hash}`}`,
    ),
  );
}

const ofTenants = (
  { replicas }: Scene,
  linesOf: (tenant: TenantReport) => readonly string[] | undefined,
): readonly string[] =>
  merged(replicas, ({ health }) =>
    (health?.tenants ?? []).flatMap((tenant) =>
      (linesOf(tenant) ?? []).map((line) => (tenant.name === '' ? line : `tenant ${tenant.name}: ${line}`)),
    ),
  );

const labelOf = ({ observer }: ObservedAddress): string => observer.examination.label;

/** Reads a setting of each replica, by name. The machine that runs `tocsin doctor` has none. */
const settingOf = <T>({ observers }: Scene, read: (examination: Examination) => T): ReadonlyMap<string, T> =>
  new Map(
    observers.filter(({ name }) => name !== '').map(({ name, examination }) => [name, read(examination)]),
  );
const labelsOf = (scene: Scene): ReadonlyMap<string, string> => settingOf(scene, ({ label }) => label);
const encryptionOf = (scene: Scene): ReadonlyMap<string, boolean> =>
  settingOf(scene, ({ isEncrypted }) => isEncrypted);
const isMixed = (settings: ReadonlyMap<string, unknown>): boolean => new Set(settings.values()).size > 1;

/**
 * Configured peers that cannot be reached. Addresses that are known only from members are checked elsewhere.
 */
const unreached = (scene: Scene, tcp: 'refused' | 'silent'): readonly ObservedAddress[] =>
  scene.observed((entry) => entry.probe.tcp === tcp && entry.peer !== undefined && !scene.isStale(entry));

/** Both ends report a broken connection; this lists it once. */
function links(scene: Scene, matches: (entry: ObservedAddress) => boolean): readonly string[] {
  const lines = new Map<string, string>();
  for (const { who, observer, probe } of scene.observed(
    (entry) => entry.probe.isSelf !== true && !scene.isSlow(entry) && matches(entry),
  )) {
    const ends = [observer.examination.address, probe.address].sort(compareUtf8).join(' ');
    if (!lines.has(ends)) lines.set(ends, `${who} and ${scene.nameOf(probe.address)}`);
  }
  return [...lines.values()];
}
