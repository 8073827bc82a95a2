/**
 * Compares the effective settings of two configurations. Names, and the place where a value is written, do not count.
 * Every other field does, so a new setting is compared without a change here.
 */
import type { ReceiverConfig, RouteNode } from '@tocsin/alertmanager-config';
import { LabelSet, type IntegerRange, type Matcher } from '@tocsin/model';
import type { IntegrationConfig } from '@tocsin/receivers';
import { formatDuration } from '@tocsin/settings';
import { GRAFANA_TEMPLATE_SET, nodeText } from '@tocsin/templates';
import { compareUtf8 } from '@tocsin/wire';
import { compareDestinations, settingsThatAre, type ReplayDestination } from './destination.ts';
import type { ReplayConfiguration } from './configuration.ts';
import type { Unchecked } from './report.ts';

/** What a report can show at a route, for its episodes or for the numbers of its messages. */
export type Effect =
  | 'matching'
  | 'rerouting'
  | 'destinations'
  | 'timing'
  | 'muting'
  | 'messages'
  | 'repeats'
  | 'escalations'
  | 'ends';

export interface Change {
  /** It contains no value that could be a secret. */
  readonly text: string;
  /** The change is checked if the report shows one of these. */
  readonly effects: readonly Effect[];
  /** Absent for a change of a route. */
  readonly about?: Omit<Unchecked, 'reason'>;
  /** The settings may be equal. The text says why nobody can tell. */
  readonly isUnknown?: true;
}

const FLUSHES: readonly Effect[] = ['timing', 'destinations', 'messages'];
/** A replay cannot show what the other settings do. */
const EFFECTS: Readonly<Record<string, readonly Effect[]>> = {
  group_by: FLUSHES,
  group_wait: ['timing', 'destinations'],
  group_interval: FLUSHES,
  repeat_interval: ['repeats'],
  resolve_delay: ['ends'],
  mute_time_intervals: ['muting'],
  active_time_intervals: ['muting'],
  notify_after_mute: ['muting'],
  rate_limit: FLUSHES,
  storm_digest: FLUSHES,
  escalate_after: ['escalations'],
  send_resolved: ['ends'],
  send_resolved_when_suppressed: ['ends'],
};

/** For the receiver of a route, and for its fallback, which gets only escalations in a replay. */
const DESTINATION_EFFECTS: readonly (readonly Effect[])[] = [['destinations'], ['escalations']];

export const canonical = (value: unknown): string =>
  JSON.stringify(value ?? null, (_, each: unknown) => {
    const members = each instanceof LabelSet ? new Set(each.pairs) : each;
    if (members instanceof Set || members instanceof Map)
      return [...members].map(canonical).sort(compareUtf8);
    return each;
  });

/** `match_re` adds anchors that change nothing. */
export const matcherKey = (matchers: readonly Matcher[]): string =>
  canonical(
    new Set(
      matchers.map(({ name, type, value }) =>
        canonical([name, type, type.endsWith('~') ? value.replace(/^\^\(\?:(.*)\)\$$/s, '$1') : value]),
      ),
    ),
  );

function valueText(field: string, value: unknown): string | undefined {
  if (field.endsWith('Ms')) return typeof value === 'number' ? formatDuration(value) : 'none';
  if (field === 'groupBy') return `[${value instanceof Set ? [...value].join(', ') : '...'}]`;
  return typeof value === 'boolean' || field === 'dedup' ? String(value) : undefined;
}

/** The fields are named like their settings: `groupWaitMs` is `group_wait`. */
function changedFields(before: object, after: object, ignored: readonly string[] = []): readonly Change[] {
  const [left, right] = [new Map(Object.entries(before)), new Map(Object.entries(after))];
  return [...new Set([...left.keys(), ...right.keys()])]
    .filter((field) => !ignored.includes(field) && canonical(left.get(field)) !== canonical(right.get(field)))
    .map((field) => {
      const name = field.replace(/Ms$/, '').replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
      const [from, to] = [left, right].map((side) => valueText(field, side.get(field)));
      const text = `${name} changes${from === undefined || to === undefined ? '' : ` from ${from} to ${to}`}`;
      return { text, effects: EFFECTS[name] ?? [] };
    });
}

const numbersIn = (ranges: readonly IntegerRange[] | undefined): unknown =>
  ranges &&
  new Set(
    ranges.flatMap(({ begin, end }) =>
      Array.from({ length: Math.min(end, 13) - begin + 1 }, (_, at) => begin + at),
    ),
  );

function timesOf({ configuration }: ReplayConfiguration, names: readonly string[]): string {
  const specs = configuration.timeIntervals
    .filter(({ name }) => names.includes(name))
    .flatMap((interval) => interval.specs ?? [])
    .map(({ daysOfMonth, location = 'UTC', months, times, weekdays, years, ...others }) => {
      const lists = [daysOfMonth, times, years].map((list) => list && new Set<unknown>(list));
      return canonical([lists, numbersIn(weekdays), numbersIn(months), location, others]);
    });
  return canonical([names.length > 0, new Set(specs)]);
}

/** The receiver, followed by its fallbacks. */
function chainOf(loaded: ReplayConfiguration, name: string | undefined): readonly ReceiverConfig[] {
  const receiver = loaded.configuration.receivers.find((each) => each.name === name);
  return receiver === undefined ? [] : [receiver, ...chainOf(loaded, receiver.fallback)];
}

const optionsOf = ({ isWithoutDigests, labels, stormDigest, ...others }: ReceiverConfig): object => ({
  ...others,
  digest: isWithoutDigests !== true,
  labels: labels.filter((name) => name !== 'name'),
  stormDigest: stormDigest && { ...stormDigest, critical: matcherKey(stormDigest.critical) },
});

export const incomparable = (paths: readonly string[]): string =>
  `${paths.join(', ')} cannot be compared, because the value is masked, depends on the alerts, or is not known on both sides`;

/** `http_config.tls_config.ca` is precise enough, and so is `actions` for each setting in that list. */
const settingNames = (paths: readonly string[]): readonly string[] => [
  ...new Set(paths.map((path) => path.replace(/\.\d+(\..*)?$/, ''))),
];

interface Sender {
  readonly integration: IntegrationConfig;
  readonly destination: ReplayDestination;
  readonly text: string;
}

function changedIntegration(before: Sender, after: Sender): readonly Change[] {
  const [left, right] = [before.destination, after.destination];
  const about = { kind: 'destination', subject: after.text } as const;
  const changed = settingNames(settingsThatAre('different', left.otherSettings, right.otherSettings));
  const unknown = [
    ...(compareDestinations(left, right) === 'unknown'
      ? settingsThatAre('unknown', left.address, right.address)
      : []),
    ...settingsThatAre('unknown', left.otherSettings, right.otherSettings),
  ];
  const ends = ({ integration }: Sender): object => ({
    sendResolved: integration.sendResolved,
    ...(before.integration.sendResolved &&
      after.integration.sendResolved && {
        sendResolvedWhenSuppressed: integration.sendResolvedWhenSuppressed === true,
      }),
  });
  const changes: readonly Change[] = [
    ...changedFields(ends(before), ends(after)),
    ...(changed.length === 0
      ? []
      : [{ text: `${changed.join(', ')} change${changed.length === 1 ? 's' : ''}`, effects: [] }]),
    ...(unknown.length === 0 ? [] : [{ text: incomparable(unknown), effects: [], isUnknown: true as const }]),
  ];
  return changes.map((change) => ({ ...change, about }));
}

const QUOTED = /"([^"\\]*)"|`([^`]*)`/g;
const ROUTE_STRUCTURE = [
  'id',
  'key',
  'receiver',
  'matchers',
  'continue',
  'routes',
  'ruleRoutes',
  'timingSetBy',
];
const INTERVALS = {
  mute_time_intervals: 'muteTimeIntervals',
  active_time_intervals: 'activeTimeIntervals',
} as const;

export class ChangedSettings {
  readonly #before: ReplayConfiguration;
  readonly #after: ReplayConfiguration;
  readonly #receivers = new Map<string, readonly Change[] | undefined>();
  /** The texts of the compared routes and integrations. They say which templates are used. */
  readonly #texts = new Set<string>();

  constructor(before: ReplayConfiguration, after: ReplayConfiguration) {
    this.#before = before;
    this.#after = after;
  }

  /** Compares what happens to the alerts that stay at a route. A change of a receiver is one object for all routes. */
  ofRoute(before: RouteNode, after: RouteNode): readonly Change[] {
    const ofReceivers = this.#ofReceivers(before.receiver, after.receiver);
    if (ofReceivers === undefined) return [];
    for (const text of after.labels?.values() ?? []) this.#texts.add(text);
    const intervals = Object.entries(INTERVALS).flatMap(([setting, field]): Change | [] => {
      if (timesOf(this.#before, before[field]) === timesOf(this.#after, after[field])) return [];
      const [from, to] = [before, after].map((route) => `[${route[field].join(', ')}]`);
      const text =
        from === to ? `the times of ${setting} ${to} change` : `${setting} changes from ${from} to ${to}`;
      return { text, effects: EFFECTS[setting] ?? [] };
    });
    return [
      ...changedFields(before, after, [...ROUTE_STRUCTURE, ...Object.values(INTERVALS)]),
      ...intervals,
      ...ofReceivers,
    ];
  }

  /** Returns undefined if neither notifies anybody. */
  #ofReceivers(before: string, after: string): readonly Change[] | undefined {
    const key = JSON.stringify([before, after]);
    if (!this.#receivers.has(key)) {
      const chains = [chainOf(this.#before, before), chainOf(this.#after, after)] as const;
      const length = Math.max(...chains.map((chain) => chain.length));
      const isSilent = chains.flat().every(({ integrations }) => integrations.length === 0);
      const changes = Array.from({ length }, (_, at) => this.#ofReceiver(chains[0][at], chains[1][at], at));
      this.#receivers.set(key, isSilent ? undefined : changes.flat());
    }
    return this.#receivers.get(key);
  }

  #ofReceiver(
    before: ReceiverConfig | undefined,
    after: ReceiverConfig | undefined,
    depth: number,
  ): readonly Change[] {
    const sendersOf = (loaded: ReplayConfiguration, receiver?: ReceiverConfig): Sender[] =>
      (receiver?.integrations ?? []).map((integration) => {
        const destination = loaded.destinationOf(integration);
        return { integration, destination, text: `${receiver?.name} (${destination.text})` };
      });
    const [removed, added] = [sendersOf(this.#before, before), sendersOf(this.#after, after)];
    for (const { integration } of added)
      JSON.stringify(integration.settings, (key, value: unknown) => {
        if (typeof value === 'string') this.#texts.add(value);
        return key === 'templates' ? undefined : value;
      });
    const changes: Change[] = [];
    const pairUp = (areAlike: (left: Sender, right: Sender) => boolean): void => {
      for (const right of added.slice()) {
        const left = removed.find((each) => areAlike(each, right));
        if (left === undefined) continue;
        removed.splice(removed.indexOf(left), 1);
        added.splice(added.indexOf(right), 1);
        changes.push(...changedIntegration(left, right));
      }
    };
    const sameness = (left: Sender, right: Sender): string =>
      compareDestinations(left.destination, right.destination);
    pairUp((left, right) => sameness(left, right) === 'same' && changedIntegration(left, right).length === 0);
    for (const wanted of ['same', 'unknown']) pairUp((left, right) => sameness(left, right) === wanted);
    if (removed.length + added.length > 0) {
      const [from, to] = [removed, added].map((list) => list.map(({ text }) => text).join(', ') || 'nobody');
      const [left, right] = [removed[0]?.destination, added[0]?.destination];
      const paths =
        from === to && left && right ? settingsThatAre('different', left.address, right.address) : [];
      const what = depth > 0 ? 'a fallback' : 'a destination';
      const text =
        paths.length > 0
          ? `${settingNames(paths).join(', ')} of ${to} changes`
          : `${what} changes from ${from} to ${to}`;
      changes.unshift({ text, effects: DESTINATION_EFFECTS[depth] ?? [] });
    }
    // A new address must not hide other changes of the integration.
    if (before?.name === after?.name)
      pairUp((left, right) => left.destination.type === right.destination.type);
    if (before === undefined || after === undefined) return changes;
    const about = { kind: 'destination', subject: after.name } as const;
    const options = changedFields(optionsOf(before), optionsOf(after), ['name', 'fallback', 'integrations']);
    return [...changes, ...options.map((change) => ({ ...change, about }))];
  }

  /** Compares what belongs to no route. It must be called last. */
  others(): readonly Change[] {
    const [before, after] = [this.#before, this.#after];
    const sectionsOf = ({ configuration }: ReplayConfiguration): object => ({
      resolveTimeoutMs: configuration.resolveTimeoutMs,
      watchdogs: new Set(
        configuration.watchdogs?.map((each) => ({ ...each, matchers: matcherKey(each.matchers) })),
      ),
      tracing: configuration.tracing,
      eventRecorder: configuration.eventRecorder,
    });
    const about = { kind: 'setting', subject: 'the configuration' } as const;
    const sections = changedFields(sectionsOf(before), sectionsOf(after));
    return [
      ...this.#ofUnrouted(),
      ...sections.map((change) => ({ ...change, about })),
      ...this.#ofTemplates(),
    ];
  }

  /** Test messages and reminders of silences are sent to a receiver even if no route names it. */
  #ofUnrouted(): readonly Change[] {
    const compared = [...this.#receivers.keys()].map((key) => JSON.parse(key) as readonly string[]);
    const [before = [], after = []] = [this.#before, this.#after].map((loaded, side) => {
      const routed = new Set(compared.flatMap((names) => chainOf(loaded, names[side])));
      return loaded.configuration.receivers.filter(
        (each) => !routed.has(each) && (each.canaryMs ?? each.silenceReminderMs) !== undefined,
      );
    });
    const isSame = (left: ReceiverConfig, right: ReceiverConfig): boolean =>
      (this.#ofReceivers(left.name, right.name) ?? []).length === 0;
    return [
      ...before.filter((left) => !after.some((right) => isSame(left, right))),
      ...after.filter((right) => !before.some((left) => isSame(left, right))),
    ].map(({ name }) => ({
      text: 'its test messages or reminders of silences may change',
      effects: [],
      about: { kind: 'destination', subject: name },
    }));
  }

  #ofTemplates(): readonly Change[] {
    const sides = [this.#before, this.#after];
    const absent = sides.flatMap(({ absentTemplates }) => absentTemplates ?? []);
    const unknown = absent.filter((glob) =>
      sides.some((side) => side.absentTemplates?.includes(glob) === false),
    );
    const changes = unknown.map((subject): Change => ({
      text: 'no file matches, so these templates cannot be compared',
      effects: [],
      about: { kind: 'template', subject },
      isUnknown: true,
    }));
    const sets = sides.map(({ configuration }) => configuration.templateSet);
    // Integrations use the built-in templates without naming them, and files can replace those.
    const used = new Set(
      GRAFANA_TEMPLATE_SET.names.filter((name) =>
        sets.some((set) => set.has(name) && set.get(name) !== GRAFANA_TEMPLATE_SET.get(name)),
      ),
    );
    const addNamesIn = (text: string): void => {
      for (const [action] of text.matchAll(/\{\{.*?\}\}/gs))
        for (const [, quoted, raw] of action.matchAll(QUOTED)) used.add(quoted ?? raw ?? '');
    };
    for (const text of this.#texts) addNamesIn(text);
    for (const name of used) {
      const definitions = sets.map((set) => set.get(name));
      if (definitions[0] === definitions[1]) continue;
      const [before, after] = definitions.map((each) => each?.body.map(nodeText).join(''));
      addNamesIn(after ?? '');
      const text =
        before === undefined
          ? 'it is new'
          : after === undefined
            ? 'it is no longer found'
            : 'its text changes';
      if (before !== after) changes.push({ text, effects: [], about: { kind: 'template', subject: name } });
    }
    return changes;
  }
}
