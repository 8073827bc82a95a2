/**
 * @module doctor/coverage
 *
 * Says what `tocsin doctor` has looked at, and what it knows of but could not look at. The absence of findings means
 * "healthy" only if the second list is empty.
 */
import { compareUtf8 } from '@tocsin/wire';
import { observationsByCell, replicasByCell, unaskedCells } from './cells.ts';
import type { Finding, ObservedReplica, Observations } from './report.ts';
import { counted, list, Scene, unique } from './scene.ts';

/** The names are public: they are part of the JSON output. */
type Area =
  | 'alertmanagers'
  | 'cells'
  | 'cluster ports'
  | 'Redis'
  | 'NATS'
  | 'database'
  | 'configuration'
  | 'alerts'
  | 'receivers'
  | 'notifications'
  | 'schedulers';

export interface Coverage {
  readonly checked: readonly { readonly area: Area; readonly what: string }[];
  readonly unchecked: readonly { readonly what: string; readonly why: string }[];
}

/** `changing` are findings that appeared while the checks ran. */
export function coverageOf(
  observations: Observations,
  changing: readonly Finding[],
  expectsSchedulers: boolean,
  isForOneTenant = false,
): Coverage {
  const scene = new Scene(observations);
  const gaps = [
    ...replicaGaps(scene),
    ...memberGaps(scene),
    ...gapIf(
      scene.isOutside && scene.observers.length === 0,
      'cluster ports of',
      namesOf(scene.replicas),
      'This machine cannot reach them. Run the command on a machine of the cluster.',
    ),
    ...observationsByCell(observations).flatMap(alertGaps),
    ...unaskedCells(scene.replicas).map((name): Gap => [
      'replicas and tenants of cell',
      name,
      whyUnasked(scene, name, isForOneTenant),
    ]),
    ...schedulerGaps(scene, expectsSchedulers),
    ...scene.unanswered.map(({ kind, url, reason }): Gap => [kind, url, UNANSWERED[reason]]),
    ...changing.map(({ check, seen }): Gap => [
      `whether ${check} lasts`,
      `(${seen[0]})`,
      'It appeared during the check, as in a rolling restart. Run the command again, or with a longer --wait.',
    ]),
  ];
  const kinds = new Map(gaps.map((gap) => [gap[0] + gap[2], gap]));
  const unchecked = [...kinds.values()].map(([what, , why]) => {
    const names = gaps.filter((gap) => gap[0] === what && gap[2] === why).map(([, name]) => name);
    return { what: `${what} ${list(unique(names).toSorted(compareUtf8))}`, why };
  });
  return { checked: checkedOf(scene), unchecked };
}

const namesOf = (some: readonly { readonly name: string }[]): string =>
  list(unique(some.map(({ name }) => name)));

const inTenants = (count: number): string => (count > 1 ? `, in ${counted(count, 'tenant')}` : '');

function checkedOf({ all, replicas, schedulers }: Scene): Coverage['checked'] {
  const healths = replicas.flatMap(({ health }) => health ?? []);
  const tenants = Math.max(0, ...healths.map(({ tenantCount }) => tenantCount));
  const ofTenants = inTenants(tenants);
  const from = (some: readonly ObservedReplica[]): string =>
    some.length === 0 ? '' : `the connection from ${namesOf(some)}`;
  const onBus = (kind: string): string =>
    from(replicas.filter(({ examination }) => examination?.bus?.kind === kind));
  const receivers = unique(
    healths.flatMap((health) => (health.receivers ?? []).map(({ address }) => address)),
  );
  const cells = replicasByCell(replicas);
  let alerts = 0;
  for (const members of cells.values()) alerts += Math.max(...members.map((replica) => replica.alerts.count));
  const evaluated = schedulers.map((scheduler) => [scheduler, ...(scheduler.tenants ?? [])]);
  const rules = Math.max(0, ...evaluated.map((some) => some.reduce((sum, each) => sum + each.rules, 0)));
  const ofEvaluated = inTenants(Math.max(0, ...evaluated.map(({ length }) => length)));
  const areas: readonly (readonly [Area, string | false])[] = [
    ['alertmanagers', namesOf(replicas)],
    ['cells', list([...cells.keys()].filter((name) => name !== ''))],
    ['cluster ports', list(unique(all.map(({ probe }) => probe.address)).toSorted(compareUtf8))],
    ['Redis', onBus('redis')],
    ['NATS', onBus('nats')],
    ['database', from(replicas.filter(({ health }) => health?.hasDatabase))],
    ['configuration', tenants > 0 && `the last reload, and differences between replicas${ofTenants}`],
    [
      'alerts',
      replicas.length > 0 && `${alerts} that ${alerts === 1 ? 'has' : 'have'} been firing for a minute`,
    ],
    ['receivers', list(receivers)],
    [
      'notifications',
      tenants > 0 && `the last attempt of each integration, queues and dead letters${ofTenants}`,
    ],
    [
      'schedulers',
      schedulers.length > 0 &&
        `${namesOf(schedulers)}: rule files, ${counted(rules, 'rule')}, delivery of alerts${ofEvaluated}`,
    ],
  ];
  return areas.flatMap(([area, what]) => (what === false || what === '' ? [] : [{ area, what }]));
}

/** Gaps that differ only in the name are listed together. */
type Gap = readonly [what: string, name: string, why: string];

const UNANSWERED = {
  failed: 'There was no answer.',
  refused: 'The request was refused.',
} as const;
const STARTING = 'It is starting, and evaluates nothing yet.';
const NO_RIGHTS = 'Your login is limited to some tenants or labels. Use one that may view everything.';

function replicaGaps({ replicas, unanswered }: Scene): readonly Gap[] {
  if (replicas.length + unanswered.length === 0)
    return [['alertmanagers', 'and their notifications', 'No alertmanager was asked. Add --url.']];
  return replicas.flatMap(({ health, name, status, configurationHash }): readonly Gap[] => {
    if (status === 'settling') return [['alertmanager', name, 'It is starting, and sends nothing yet.']];
    // Only the report that is made up for a Prometheus Alertmanager has no hash.
    if (configurationHash === '')
      return [
        [
          'configuration and notifications of',
          name,
          'Prometheus Alertmanager does not report them. Watch alertmanager_notifications_failed_total.',
        ],
      ];
    if (health === undefined)
      return [['tenants, receivers and notifications of', name, 'It has not checked them yet.']];
    const { deadLettersError, omitted } = health;
    return [
      ...gapIf(omitted === 'rights', 'some notifications and tenants of', name, NO_RIGHTS),
      ...gapIf(
        omitted === 'limit',
        'some tenants of',
        name,
        'Too many tenants have problems to list them all.',
      ),
      ...gapIf(
        deadLettersError !== undefined,
        'dead letters of',
        name,
        `They cannot be read: ${deadLettersError}.`,
      ),
    ];
  });
}

/** Every replica passes a request for a tenant on to the cell of that tenant, so further URLs would not help then. */
function whyUnasked({ replicas, unanswered }: Scene, name: string, isForOneTenant: boolean): string {
  if (
    replicas.some(({ cell }) => cell?.others.some((each) => each.name === name && each.error !== undefined))
  )
    return 'It gave no report, and other cells cannot reach it.';
  if (replicas.some(({ health }) => health?.omitted === 'rights')) return NO_RIGHTS;
  if (!isForOneTenant && unanswered.some(({ kind }) => kind === 'alertmanager'))
    return 'None of its replicas gave a report.';
  return isForOneTenant
    ? 'Only the cell of the tenant answers. Run the command without --tenant.'
    : 'None of its replicas was asked. Add one with another --url, or use the gateway as --url.';
}

function memberGaps({ replicas }: Scene): readonly Gap[] {
  const asked = new Set(replicas.map(({ name }) => name));
  const others = (some: readonly { readonly name: string }[] = []): readonly string[] =>
    some.map(({ name }) => name).filter((name) => !asked.has(name));
  return replicas.flatMap(({ members, missingMembers }) => [
    ...others(members).map((name): Gap => [
      'member',
      name,
      'It gave no report over the cluster port. Add its address with another --url.',
    ]),
    ...others(missingMembers).map((name): Gap => [
      'missing member',
      name,
      'It has crashed or is cut off. Start it, or dismiss it on the page Cluster if it was removed on purpose.',
    ]),
  ]);
}

function alertGaps({ replicas }: Observations): readonly Gap[] {
  if (unique(replicas.map(({ alerts }) => alerts.hash)).length < 2) return [];
  return replicas.flatMap(({ alerts, isFresh, name }) => [
    ...gapIf(
      alerts.isProvisional === true,
      'alerts of',
      name,
      'It has restarted, and not all of them were sent again yet.',
    ),
    ...gapIf(
      isFresh !== true,
      'alerts of',
      name,
      'It has not counted them in time. Add its address with another --url.',
    ),
  ]);
}

function schedulerGaps({ replicas, schedulers, unanswered }: Scene, areExpected: boolean): readonly Gap[] {
  // The names of schedulers that were replaced stay in the list for a while, so single names prove nothing.
  const isAsked = schedulers.length > 0 || unanswered.some(({ kind }) => kind === 'scheduler');
  const senders = isAsked ? [] : replicas.flatMap(({ health }) => health?.schedulers ?? []);
  return [
    // Alertmanagers know a scheduler only by its alerts, so they cannot tell a stopped one from none at all.
    ...gapIf(
      areExpected && !isAsked && senders.length === 0,
      'schedulers',
      'and their rules',
      'No scheduler was asked. Add --scheduler.url, or use the gateway as --url. If you run none, add --no-schedulers.',
    ),
    ...senders.map((name): Gap => [
      'scheduler',
      name,
      'Alertmanagers do not know its address. Add --scheduler.url, or use the gateway as --url.',
    ]),
    ...schedulers.flatMap(({ alertmanagers, isLimited, isReady, name, omittedTenants, tenants = [] }) => [
      ...gapIf(!isReady, 'rules of', name, STARTING),
      ...gapIf(isLimited === true, 'some rules of', name, NO_RIGHTS),
      ...gapIf(omittedTenants === 'rights', 'other tenants of', name, NO_RIGHTS),
      ...gapIf(omittedTenants === 'selection', 'other tenants of', name, 'Run the command without --tenant.'),
      ...tenants.flatMap((tenant) => [
        ...gapIf(
          !tenant.isReady && tenant.invalidFiles.length === 0,
          'rules of tenant',
          tenant.name,
          STARTING,
        ),
        ...gapIf(
          tenant.isUnprobed === true,
          'delivery, contact points and data source rights of tenant',
          tenant.name,
          'The scheduler ran out of time to ask. Check single tenants with --tenant.',
        ),
      ]),
      ...alertmanagers.flatMap(({ address, isUntried }) =>
        gapIf(isUntried === true, `delivery from ${name} to`, address, 'No alert was sent there yet.'),
      ),
    ]),
  ];
}

const gapIf = (isGap: boolean, ...gap: Gap): readonly Gap[] => (isGap ? [gap] : []);
