/**
 * Compares what the console says with what is true. The truth is what the receivers got, and what Alertmanager's own
 * API v2 says about groups, silences and inhibitions. None of the code that finds problems is used for it.
 */
import { HOUR } from '@tocsin/alertmanager-features/testing';
import { deleteAck, getAcks, getAlertPage, postAck, type ShownAlert, type ShownProblem } from '@tocsin/api';
import * as ui from '@tocsin/console/testing';
import { screensOf, textOf, type Screens, type Story } from './screens.ts';
import { integrationName, type World } from './world.ts';

interface ApiGroup {
  readonly labels: Readonly<Record<string, string>>;
  readonly receiver: { readonly name: string };
  readonly alerts: readonly ShownAlert[];
}

interface Case {
  readonly world: World;
  readonly screens: Screens;
  readonly groups: readonly ApiGroup[];
  /** All alerts that are no heartbeats. */
  readonly alerts: readonly ShownAlert[];
  /** Notes a claim that is false. */
  readonly check: (claim: string, isTrue: boolean) => void;
}

const nameOf = ({ labels }: ShownAlert): string | undefined => labels['alertname'];
const isFiring = ({ status }: ShownAlert): boolean =>
  status.inhibitedBy.length + status.silencedBy.length === 0;
const isHeartbeat = (alert: ShownAlert): boolean =>
  /^(?:Watchdog|InfoInhibitor|DeadMansS\w+)$/i.test(nameOf(alert) ?? '') ||
  alert.labels['severity'] === 'none' ||
  alert.labels['heartbeat'] === 'true';
const rankOf = ({ labels: { severity = '' } }: ShownAlert): number =>
  /^(?:critical|page|fatal|emergency|error|sev-?[01]|p[01])$/i.test(severity)
    ? 0
    : /^(?:warn|warning|major|sev-?2|p2)$/i.test(severity)
      ? 1
      : 2;
const startOf = ({ startsAt }: ShownAlert): number => Date.parse(startsAt);
const idsOf = (alerts: readonly ShownAlert[]): string =>
  alerts
    .map(({ fingerprint }) => fingerprint)
    .sort()
    .join();
const contains = ({ alerts }: ApiGroup, { fingerprint }: ShownAlert): boolean =>
  alerts.some((each) => each.fingerprint === fingerprint);

/** Returns the false statements, followed by the screens if there are any. */
export async function falseStatements(world: World, groupBy?: string): Promise<readonly string[]> {
  const screens = await screensOf(world, groupBy);
  const groups = (await world.alertmanager.request('GET', '/api/v2/alerts/groups')).body as ApiGroup[];
  const all = (await world.alertmanager.request('GET', '/api/v2/alerts')).body as ShownAlert[];
  const found: string[] = [];
  const check: Case['check'] = (claim, isTrue) => void (isTrue || found.push(claim));
  const about: Case = { world, screens, groups, alerts: all.filter((each) => !isHeartbeat(each)), check };
  const listed: ShownAlert[] = [];
  for (const [index, problem] of screens.now.problems.entries()) {
    const { alerts } = await world.call(getAlertPage, { problem: problem.key });
    const ofRow: Case = {
      ...about,
      check: (claim, isTrue) => check(`${ui.nameOf(problem)}: ${claim}`, isTrue),
    };
    listed.push(...alerts.filter(isFiring));
    judgeRow(ofRow, problem, alerts, groupBy);
    judgeReceivers(ofRow, problem, alerts.filter(isFiring), screens.stories[index]);
    if (index < 2) await judgeAcknowledgement(ofRow, problem, alerts);
  }
  const firing = about.alerts.filter(isFiring);
  check('each firing alert is in exactly one row', idsOf(listed) === idsOf(firing));
  check('the count of firing alerts', screens.now.counts.firing === firing.length);
  judgeLead(about, firing, groupBy);
  judgeDelivery(about);
  return found.length === 0 ? [] : [...found, textOf(screens)];
}

function judgeRow(
  { check, groups }: Case,
  problem: ShownProblem,
  alerts: readonly ShownAlert[],
  groupBy?: string,
): void {
  const text = (labels: object): string =>
    JSON.stringify(Object.entries(labels).sort(([a], [b]) => a.localeCompare(b)));
  for (const alert of alerts) {
    const places =
      groupBy === undefined
        ? groups.filter((group) => contains(group, alert)).map(({ labels }) => labels)
        : [{ [groupBy]: alert.labels[groupBy] ?? '' }];
    check(
      'its alerts have its name and group labels',
      places.some((place) => text({ ...place, alertname: nameOf(alert) }) === text(problem.labels)),
    );
  }
  const firing = alerts.filter(isFiring).sort((a, b) => rankOf(a) - rankOf(b) || startOf(b) - startOf(a));
  const [first, example] = [firing[0], firing.find(({ fingerprint }) => fingerprint === problem.example)];
  check('the count of its alerts', problem.firing === firing.length);
  check(
    'severity, summary and age are those of the most severe and then newest alert',
    first !== undefined &&
      example !== undefined &&
      rankOf(example) === rankOf(first) &&
      Date.parse(problem.since) === startOf(first) &&
      problem.severity === (example.labels['severity'] ?? '') &&
      problem.summary === (example.annotations['summary'] || problem.summary),
  );
}

function judgeReceivers(
  { check, groups, world }: Case,
  problem: ShownProblem,
  firing: readonly ShownAlert[],
  story: Story | undefined,
): void {
  const names = new Set(
    groups
      .filter((group) => firing.some((each) => contains(group, each)))
      .map(({ receiver }) => receiver.name),
  );
  for (const receiver of names) {
    const routed = firing.filter((alert) =>
      groups.some((group) => group.receiver.name === receiver && contains(group, alert)),
    );
    const shown = ui.notifiedOf([problem]).find((each) => each.receiver === receiver);
    let isReached = true;
    for (const { index, integration } of world.integrationsOf(receiver)) {
      const to = integrationName({ receiver, integration, index });
      const sent = world.sent.filter((each) => each.to === to);
      const wasSent = ({ fingerprint }: ShownAlert, isDelivered: boolean): boolean =>
        sent.some((each) => (each.status === 200) === isDelivered && each.firing.includes(fingerprint));
      const missing = routed.filter((alert) => !wasSent(alert, true));
      const {
        alerts,
        unnotified,
        verdict = '',
      } = problem.receivers.find((each) => integrationName(each) === to) ?? {};
      const destination = world.destinationOf({ groupName: receiver, integration, index });
      const isShownFailing = verdict === 'failed' || verdict === 'retrying';
      isReached &&= missing.length === 0;
      check(
        `${to} lacks ${unnotified} of ${alerts}`,
        unnotified === missing.length && alerts === routed.length,
      );
      check(`${to} is ${verdict}`, (verdict === 'notified') === (missing.length === 0));
      if (missing.some((alert) => wasSent(alert, false)))
        check(`${to} has failed, and is ${verdict}`, isShownFailing);
      if (isShownFailing)
        check(
          `${to} is failing`,
          world.sent.some((each) => each.destination === destination && each.status !== 200),
        );
      if (missing.length > 0 && missing.length < routed.length && verdict !== 'muted')
        check(`${to} has only a part, and is red`, shown !== undefined && ui.isMissed(shown));
      check(`Story says the same of ${to}`, story?.cards.find(({ key }) => key === to)?.verdict === verdict);
    }
    if (shown === undefined) continue;
    check(`the tick of ${receiver}`, (shown.verdict === 'notified') === isReached);
    if (!isReached)
      check(`Story admits that ${receiver} lacks alerts`, /\bnot\b|\bnobody\b/i.test(story?.answer ?? ''));
  }
  check(
    'it names only its own receivers',
    problem.receivers.every(({ receiver }) => names.has(receiver)),
  );
}

async function judgeAcknowledgement(
  { alerts: all, check, world }: Case,
  problem: ShownProblem,
  alerts: readonly ShownAlert[],
): Promise<void> {
  for (const selection of ui.targetOfProblems([problem])?.selections ?? []) {
    const ack = await world.call(postAck, { body: { ...selection, createdBy: 'nina' } });
    const covered: ShownAlert[] = [];
    for (const alert of all)
      if ((await world.call(getAcks, { fingerprint: alert.fingerprint })).acks.length > 0)
        covered.push(alert);
    check(
      'taking it covers exactly its alerts',
      idsOf(covered) === idsOf(alerts) && ack.alerts === alerts.length,
    );
    await world.alertmanager.request(deleteAck.method, `/api/v2/tocsin/acks/${ack.id}`);
  }
}

function judgeLead(
  { alerts, check, screens: { now, wall } }: Case,
  firing: readonly ShownAlert[],
  groupBy?: string,
): void {
  const lead = ui.leadOf(now);
  const alert = firing.find(({ fingerprint }) => fingerprint === lead?.problem.example);
  check('there is a headline if something fires', (alert !== undefined) === firing.length > 0);
  check(
    'the tiles of Wall are calm only if nothing fires',
    (wall.tiles ?? []).some(({ worst }) => worst !== null) === firing.length > 0,
  );
  if (alert === undefined) return;
  if (groupBy === undefined)
    check('Wall has the same headline', ui.problemLead(wall)?.title === nameOf(alert));
  const isNew = (each: ShownAlert): boolean => Date.parse(now.at) - startOf(each) < HOUR;
  const isWeeksOld = Date.parse(now.at) - startOf(alert) > 7 * 24 * HOUR;
  check('a critical alert leads', rankOf(alert) === 0 || firing.every((each) => rankOf(each) > 0));
  check(
    'nothing old leads beside a new alert that is as severe',
    isNew(alert) || !firing.some((each) => isNew(each) && rankOf(each) <= rankOf(alert)),
  );
  check(
    'no weeks-old warning leads beside a new problem',
    !isWeeksOld ||
      rankOf(alert) === 0 ||
      !firing.some(
        (each) =>
          isNew(each) &&
          nameOf(each) !== nameOf(alert) &&
          now.problems.some(({ example }) => example === each.fingerprint),
      ),
  );
  const others = alerts.filter((each) => nameOf(each) !== nameOf(alert));
  const isOwn = (fingerprint: string): boolean =>
    alerts.some((each) => each.fingerprint === fingerprint && nameOf(each) === nameOf(alert));
  if (now.cause?.why === 'inhibits-others')
    check(
      'the cause inhibits another problem',
      others.some(({ status }) => status.inhibitedBy.some(isOwn)),
    );
  if (now.cause?.why === 'began-first')
    check(
      'the cause shortly precedes another problem',
      others.some((each) => startOf(each) > startOf(alert) && startOf(each) - startOf(alert) < HOUR / 2),
    );
}

function judgeDelivery({ check, screens: { delivery, health }, world }: Case): void {
  for (const each of health.receivers) {
    const destination = world.destinationOf({ ...each, groupName: each.receiver });
    const status = world.sent.findLast((sent) => sent.destination === destination)?.status;
    const state = status === undefined ? 'unused' : ({ 200: 'working', 404: 'refused' }[status] ?? 'failing');
    check(`Delivery and Wall call ${integrationName(each)} ${each.state}`, each.state === state);
  }
  for (const id of new Set(world.sent.map((each) => each.id))) {
    const isDelivered = world.sent.some((each) => each.id === id && each.status === 200);
    const rows = delivery.notifications.filter((each) => each.id === id);
    check(
      'Delivery has one true row for each notification',
      rows.length === 1 && (rows[0]?.outcome === 'delivered') === isDelivered,
    );
  }
}
