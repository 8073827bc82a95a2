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
import type { Examination, Finding, Observations, Severity } from './report.ts';
import { list, unique, Scene } from './scene.ts';
import type { ObservedAddress } from './scene.ts';
import { configurationsOf, differing, partsOf, skewsOf } from './comparisons.ts';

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
  detect(scene: Scene): readonly string[];
}

export type CheckName =
  | 'api-silent'
  | 'peer-unresolved'
  | 'peer-is-self'
  | 'peer-stale'
  | 'port-closed'
  | 'tcp-blocked'
  | 'other-service'
  | 'label'
  | 'tls'
  | 'encryption'
  | 'not-admitted'
  | 'duplicate-name'
  | 'advertise-address'
  | 'virtual-address'
  | 'udp-blocked'
  | 'packet-size'
  | 'clock-skew'
  | 'secret-file'
  | 'configuration'
  | 'alerts'
  | 'silence-not-applied'
  | 'database'
  | 'service-links'
  | 'grpc-insecure'
  | 'alert-exchange'
  | 'unseen-replica'
  | 'split'
  | 'alone'
  | 'foreign-member'
  | 'version'
  | 'outside';

/** In the order of reporting. The names are public: they are labels of `tocsin_cluster_findings`. */
export const checks: Readonly<Record<CheckName, Check>> = {
  'api-silent': {
    severity: 'error',
    fix: 'Start that alertmanager, or correct its URL.',
    detect: ({ unanswered }) =>
      unanswered.map(({ url, error }) => (error.includes(url) ? error : `${url}: ${error}`)),
  },
  'peer-unresolved': {
    severity: 'error',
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
    fix: 'Remove the old address from DNS. If DNS records are created automatically, reduce their time to live.',
    detect: (scene) =>
      scene
        .observed((entry) => scene.isStale(entry))
        .map(
          ({ who, probe, peer = '' }) =>
            `${who}: ${peer} also resolves to ${probe.address}, where no alertmanager runs`,
        ),
  },
  'port-closed': {
    severity: 'error',
    isSplitting: true,
    fix: 'Start the alertmanager there, or change the port in --cluster.peer to that of its --cluster.listen-address (default 9094).',
    detect: (scene) =>
      unreached(scene, 'refused').map(
        ({ who, probe }) => `${who}: nothing listens on ${scene.nameOf(probe.address)}`,
      ),
  },
  'tcp-blocked': {
    severity: 'error',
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
    fix: 'Set the same --cluster.secret-file (or --cluster.encrypt-key-file) and --cluster.gossip-encryption on all replicas.',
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
    isSplitting: true,
    fix: 'Compare --cluster.label, --cluster.secret-file, --cluster.encrypt-key-file and --cluster.tcp-only of both. Members do not answer if these differ.',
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
    isSplitting: true,
    fix: 'Set a different --cluster.peer-name on each replica, or none.',
    detect: (scene) => scene.sharedNames(),
  },
  'advertise-address': {
    severity: 'error',
    isSplitting: true,
    fix: 'Set --cluster.advertise-address=IP:PORT on that replica to an address that the other replicas can reach.',
    detect: (scene) => [...scene.loopbackMembers(), ...scene.hiddenMembers()],
  },
  'virtual-address': {
    severity: 'warning',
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
    isSplitting: true,
    fix: 'Allow UDP as well as TCP on the cluster port in both directions, in firewalls, security groups, services and published ports.',
    detect: (scene) =>
      links(scene, ({ probe }) => probe.tcp === 'answered' && probe.packetMs === undefined).map(
        (link) => `packets (UDP) do not pass between ${link}; connections (TCP) do`,
      ),
  },
  'packet-size': {
    severity: 'error',
    fix: 'Increase the MTU of the network between them (VPN, overlay, tunnel) to 1450 or more, or allow fragmented packets.',
    detect: (scene) =>
      links(scene, ({ probe }) => probe.carriesLarge === false).map(
        (link) => `packets of 1400 bytes get lost between ${link}; small ones pass`,
      ),
  },
  'clock-skew': {
    severity: 'error',
    fix: 'Synchronise the clocks of all machines, for example with chrony or systemd-timesyncd.',
    detect: ({ replicas }) => skewsOf(replicas),
  },
  'secret-file': {
    severity: 'error',
    fix: 'Create the file on the machine of that alertmanager, or allow its user to read it. No reload is needed. Until then, these notifications fail.',
    detect: ({ replicas }) =>
      replicas.flatMap(({ name, unreadableFiles = [] }) => unreadableFiles.map((line) => `${name}: ${line}`)),
  },
  configuration: {
    severity: 'warning',
    fix: 'Use the same configuration file on all replicas, and reload each.',
    detect: ({ replicas }) => differing(configurationsOf(replicas), (hash) => `configuration ${hash}`),
  },
  alerts: {
    severity: 'error',
    fix: 'Let every Prometheus send to every replica, or encrypt gossip so that replicas exchange alerts.',
    detect: differingAlerts,
  },
  'alert-exchange': {
    severity: 'notice',
    fix: 'Encrypt gossip (--cluster.secret-file), or set a password for Redis or NATS. Until then, every Prometheus must send to every replica.',
    detect: (scene) => {
      // Skipped when alerts already differ, since that finding is more serious.
      if (differingAlerts(scene).length > 0) return [];
      return scene.replicas
        .filter(({ members }) => members.filter(({ isTocsin }) => isTocsin).length > 1)
        .filter(({ members }) => members.some((each) => each.isSelf && each.exchangesAlerts === false))
        .map(
          ({ name }) =>
            `${name} does not exchange alerts with other replicas: its API requires a login, but anyone could read what replicas send to each other`,
        );
    },
  },
  'silence-not-applied': {
    severity: 'warning',
    fix: 'Expire the silence and create one with simpler patterns. Until then, it does not silence any alerts.',
    detect: ({ replicas }) => unique(replicas.flatMap(({ unappliedSilences = [] }) => unappliedSilences)),
  },
  database: {
    severity: 'error',
    fix: 'Fix the problem that the message names. In the meantime, the replica continues with its files and peers. It does not need a restart.',
    detect: ({ replicas }) =>
      replicas.flatMap(({ name, databaseTrouble }) =>
        databaseTrouble === undefined ? [] : [`${name} cannot use its database: ${databaseTrouble}`],
      ),
  },
  'service-links': {
    severity: 'error',
    fix: 'Use the same --cluster.secret-file for all schedulers, alertmanagers and receivers.',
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
  'unseen-replica': {
    severity: 'error',
    isSymptom: true,
    fix: 'Open the cluster port between the replicas, and list all or none of them in --cluster.peer. They share a database but not a cluster, so people are notified twice.',
    detect: ({ replicas }) =>
      replicas.flatMap(({ name, database = [] }) =>
        database
          .filter(({ isUnseen }) => isUnseen)
          .map((other) => {
            const address = other.address === '' ? '' : ` (${other.address})`;
            return `${name} does not see ${other.name}${address}, which uses the same database`;
          }),
      ),
  },
  split: {
    severity: 'error',
    isSymptom: true,
    fix: 'List the replicas in --cluster.peer of each other. At the moment each part notifies separately.',
    detect: ({ replicas }) => {
      const parts = partsOf(replicas);
      return parts.length < 2 ? [] : parts.map((names) => `separate cluster: ${list(names)}`);
    },
  },
  alone: {
    severity: 'error',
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
    detect: ({ replicas }) =>
      unique(
        replicas.flatMap(({ members }) =>
          members
            .filter(({ isTocsin }) => !isTocsin)
            .map(({ name, address }) => `${name} (${address}) is another Alertmanager`),
        ),
      ),
  },
  version: {
    severity: 'notice',
    fix: 'Finish the upgrade, so that all replicas have the same version.',
    detect: ({ replicas }) => {
      const ours = replicas.filter(({ members }) => members.every((each) => !each.isSelf || each.isTocsin));
      const versions = new Map(ours.map(({ name, version }) => [name, version]));
      return differing(versions, (version) => `version ${version}`);
    },
  },
  outside: {
    severity: 'notice',
    fix: 'Run this on a machine of the cluster to check the ports from there.',
    detect: ({ isOutside }) =>
      isOutside
        ? ['this machine cannot reach any cluster port; the findings are based on what the replicas report']
        : [],
  },
};

export const checkNames: readonly CheckName[] = Object.keys(checks) as CheckName[];

/** Returns the most serious causes first, and nothing for a healthy cluster. */
export function findingsOf(observations: Observations): readonly Finding[] {
  const scene = new Scene(observations);
  const findings: Finding[] = [];
  let isExplained = false;
  for (const check of checkNames) {
    const { severity, fix, isSplitting, isSymptom, detect } = checks[check];
    if (isSymptom === true && isExplained) continue;
    const seen = detect(scene);
    if (seen.length === 0) continue;
    findings.push({ check, severity, seen, fix });
    if (isSplitting === true || isSymptom === true) isExplained = true;
  }
  return findings;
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

function differingAlerts({ replicas }: Scene): readonly string[] {
  return differing(
    new Map(replicas.map(({ name, alerts }) => [name, alerts])),
    ({ count, hash }) => `${count} alerts (hash ${hash})`,
    ({ hash }) => hash,
  );
}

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
    (entry) => entry.probe.isSelf !== true && matches(entry),
  )) {
    const ends = [observer.examination.address, probe.address].sort(compareUtf8).join(' ');
    if (!lines.has(ends)) lines.set(ends, `${who} and ${scene.nameOf(probe.address)}`);
  }
  return [...lines.values()];
}
