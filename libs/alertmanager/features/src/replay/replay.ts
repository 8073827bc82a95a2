/**
 * @module alertmanager-features/replay/replay
 *
 * Runs recorded alerts through the real alertmanager in virtual time, and returns the messages that it would have sent.
 * It reads nothing and sends nothing, so it can run in the command line and in a worker thread.
 *
 * - It keeps the real dates, because time intervals depend on them.
 * - It begins before the period. Otherwise every alert that was firing already would look new.
 * - It gets all alerts, even if a report shows only some, because others inhibit them and share their groups.
 * - It invents no acknowledgements. A recorded one counts only if somebody had been notified by then in this replay.
 *
 * Why: docs/design/decisions/12-predictions-run-the-real-code.md
 */
import {
  AppError,
  type Clock,
  type MonoMs,
  type Timers,
  type VirtualWorld,
  type WallMs,
} from '@tocsin/kernel';
import { instantOf, LabelSet } from '@tocsin/model';
import { formatDuration } from '@tocsin/settings';
import type { RecordedEpisode, Recording } from '../common/recording.ts';
import { RETENTION_MS, type ReplayConfiguration } from './configuration.ts';
import { Observer } from './observer.ts';
import type { Replay } from './result.ts';
import {
  acknowledge,
  addSilence,
  startVirtual,
  virtualWorld,
  type ReplayedAlertmanager,
} from './virtual-alertmanager.ts';
import { ACK_DURATION_MAX_MS } from '../acks/index.ts';

const PERIOD_MAX_MS = 400 * 86_400_000;
const EVENTS_PER_PASS = 500;
const MENTIONS_MAX = 20_000_000;

export interface ReplayOptions {
  readonly alertmanager: ReplayedAlertmanager;
  /** The real ones, for the budget and for the passes of the event loop. */
  readonly clock: Clock;
  readonly timers: Timers;
  readonly budget?: {
    /** Real time. The default is no limit. */
    readonly timeMs?: number;
    /** How often all messages together may name an alert. Each time needs about 10 bytes. */
    readonly mentions?: number;
  };
  /** Gets numbers from 0 to 1, every few milliseconds. If it throws, the replay rejects with that error. */
  readonly onProgress?: ((share: number) => void) | undefined;
  /** The default is that of the configuration. Replays that are compared must have the same. */
  readonly warmUpMs?: number;
}

/** Rejects with AppError `limit` if the budget is spent, or the period is too long. */
export async function replay(
  loaded: ReplayConfiguration,
  recording: Recording,
  options: ReplayOptions,
): Promise<Replay> {
  const {
    alertmanager,
    budget: { mentions = MENTIONS_MAX, timeMs = Infinity } = {},
    clock,
    timers,
  } = options;
  const begin = recording.from - (options.warmUpMs ?? loaded.warmUpMs);
  if (recording.to - recording.from > PERIOD_MAX_MS) {
    const length = formatDuration(Math.round((recording.to - recording.from) / 86_400_000) * 86_400_000);
    throw new AppError('limit', `expected a period of at most 400d, found ${length}; choose a shorter one`);
  }
  const deadline = clock.mono() + timeMs;
  const afterPass = (): undefined => {
    if (clock.mono() > deadline)
      throw new AppError('limit', 'the replay takes too long; choose a shorter period');
    if (observer.mentions > mentions)
      throw new AppError('limit', `the messages name more than ${mentions} alerts; choose a shorter period`);
    options.onProgress?.(Math.min(1, world.now / (recording.to - begin || 1)));
  };
  const world: VirtualWorld = virtualWorld(begin, timers, EVENTS_PER_PASS, afterPass);
  const observer: Observer = new Observer(loaded, recording, world.clock);
  const { isNotifyingOnce = false, matcherMode = 'fallback' } = loaded.input;
  const { tenant, warn, warnings } = await startVirtual(world, {
    start: (parts) => alertmanager.startObserved(parts, idleFeatures(loaded), observer.feature),
    configuration: loaded.configuration,
    settings: { isNotifyingOnce, matcherMode, retentionMs: RETENTION_MS },
  });

  const script: Step[] = [];
  const at = (time: WallMs, run: () => void): void =>
    void script.push({ at: Math.max(world.now, time - begin), run });
  for (const silence of recording.silences)
    if (silence.endsAt > begin) at(silence.startsAt, () => addSilence(tenant, silence));
  /** The annotations with which each alert was last accepted. */
  const checked = new Map<LabelSet, LabelSet>();
  const put = (episode: RecordedEpisode, endsAt: WallMs): void => {
    const { annotations = LabelSet.empty, labels, startsAt } = episode;
    const rejection = tenant.alerts.put([
      {
        labels,
        annotations,
        isPrepared: checked.get(labels) === annotations,
        startsAt: instantOf(startsAt),
        endsAt: instantOf(endsAt),
        generatorUrl: '',
        traceparent: '',
      },
    ])[0];
    if (rejection === undefined) checked.set(labels, annotations);
    else warn(`An alert was refused: ${rejection.reason}`);
  };
  // An episode must not overtake the one before it, even if that one arrived late.
  const busyUntil = new Map<string, WallMs>();
  for (const [index, { arrivals, episode }] of observer.episodes.entries()) {
    const { acknowledgedAt = Infinity, endsAt = Infinity, labels, receivedAt = 0, startsAt } = episode;
    if (endsAt < begin) continue;
    const arrivesAt = Math.max(startsAt, receivedAt, busyUntil.get(labels.fingerprint) ?? 0);
    busyUntil.set(labels.fingerprint, Math.max(arrivesAt, endsAt));
    at(arrivesAt, () => {
      observer.onStart(tenant, index);
      // Senders repeat an alert while it fires. An end that is never reached has the same effect.
      put(episode, endsAt <= arrivesAt ? endsAt : Math.max(recording.to, startsAt) + RETENTION_MS);
    });
    if (acknowledgedAt < endsAt)
      at(
        acknowledgedAt,
        () => void (arrivals.length > 0 && acknowledge(alertmanager, tenant, labels, ACK_DURATION_MAX_MS)),
      );
    if (endsAt > arrivesAt && endsAt <= recording.to) at(endsAt, () => put(episode, endsAt));
  }
  play(
    world,
    script.sort((left, right) => left.at - right.at),
  );
  await world.run(recording.to - world.clock.wall());
  return {
    loaded,
    recording,
    messages: observer.messages,
    episodes: observer.episodes,
    warnings: [...warnings],
  };
}

/** These features would only do regular work that decides nothing about messages. All others take part. */
const idleFeatures = ({ configuration: { receivers } }: ReplayConfiguration): readonly string[] =>
  receivers.every((each) => each.silenceReminderMs === undefined)
    ? ['cluster-check', 'managed-silences']
    : ['cluster-check'];

interface Step {
  readonly at: MonoMs;
  readonly run: () => void;
}

/** Only the next step waits among the timers, because each timer makes all others slower. */
function play(world: VirtualWorld, script: readonly Step[], index = 0): void {
  const step = script[index];
  if (step === undefined) return;
  const run = (): void => {
    play(world, script, index + 1);
    step.run();
  };
  world.at(step.at, run, true);
}
