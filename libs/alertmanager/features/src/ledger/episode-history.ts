/**
 * Stores when the alerts of one tenant fired, and what a replay needs besides: acknowledgements and ended silences.
 *
 * An alert in memory is its own episode and survives a restart anyway. So an episode is only written when its alert is
 * deleted or begins again, and a new alert costs nothing.
 *
 * All lines share one topic, and therefore its retention and its size limit. A search for episodes skips the
 * other lines because of the -1 in the place of the end.
 */
import { matchesAll } from '@tocsin/alertmanager-config';
import { episodeOf, isReplacedPeriod, type Episode } from '@tocsin/alertmanager-core';
import { ROUTE_ANNOTATION } from '@tocsin/config-files';
import { plainMatcher, type MatcherSet, type Silence } from '@tocsin/contracts';
import { EPISODES_CUT, type WallMs } from '@tocsin/kernel';
import { LabelSet, msOf, type Alert, type Fingerprint, type Matcher } from '@tocsin/model';
import type { RecordedSilence } from '../common/recording.ts';
import { Topic, type TopicDeps } from './topic.ts';

/** An alert that arrives within this time after its start counts as arrived at its start. */
const PROMPT_MS = 1_000;
const ANNOTATION_CHARS_MAX = 1_000;
/** All alerts may end together, and their annotations must not push episodes out of the queue of the writer. */
const ANNOTATION_CHARS_PER_MINUTE = 1_000_000;
/** A search leaves out further annotations when it holds this many different characters. */
const ANNOTATION_CHARS_READ_MAX = 8_000_000;
const COMMENT_CHARS_MAX = 1_000;
/** A silence is written when it is listed for less than this time, so that a restart writes few of them again. */
const SILENCE_LEAD_MS = 24 * 3_600_000;

type Texts = Readonly<Record<string, string>>;

export interface PastSilence extends Omit<RecordedSilence, 'matcherSets'> {
  readonly matcherSets: readonly MatcherSet[];
  readonly updatedAt: WallMs;
}

interface Details {
  readonly annotations?: Texts;
  readonly receivedAt?: WallMs;
}

type Line =
  | readonly [fingerprint: Fingerprint, startsAt: WallMs, endsAt: WallMs, labels: Texts, details?: Details]
  | readonly [kind: 'acknowledged', at: WallMs, noEnd: -1, noLabels: Texts, alerts: readonly Fingerprint[]]
  | readonly [kind: 'silence', at: WallMs, noEnd: -1, noLabels: Texts, silence: PastSilence];

export interface EpisodeSearch {
  /** Episodes must overlap this period. */
  readonly from: WallMs;
  readonly to: WallMs;
  readonly fingerprint: Fingerprint | undefined;
  readonly matchers: readonly Matcher[];
  readonly isWanted?: (labels: LabelSet) => boolean;
  readonly limit: number;
  readonly withAnnotations?: boolean;
}

export class EpisodeHistory {
  readonly #topic: Topic<Line>;
  /** Has only the alerts that arrived late. A restart forgets them. */
  readonly #receivedAt = new Map<Fingerprint, WallMs>();
  readonly #writtenSilences = new WeakSet<Silence>();
  #annotationBudget = { minute: 0, chars: 0 };

  constructor(deps: TopicDeps) {
    this.#topic = new Topic(deps, 'episodes');
  }

  /** To be called for a new alert. */
  received({ labels, startsAt, updatedAt }: Alert): void {
    const at = msOf(updatedAt);
    if (at - msOf(startsAt) > PROMPT_MS) this.#receivedAt.set(labels.fingerprint, Math.floor(at));
    else if (this.#receivedAt.size > 0) this.#receivedAt.delete(labels.fingerprint);
  }

  /** To be called whenever an alert is received again. */
  replaced(before: Alert, after: Alert, now: WallMs): void {
    if (!isReplacedPeriod(before, after, now)) return;
    this.#add(before, now);
    this.received(after);
  }

  /** Writes at once, because the alerts are about to be deleted from the state store. */
  deleted(alerts: readonly Alert[], now: WallMs): void {
    for (const alert of alerts) this.#add(alert, now);
    this.write();
  }

  /** An acknowledgement is deleted with the end of its alerts, before their episodes are written. So it has its own line. */
  acknowledged(alerts: readonly Fingerprint[], at: WallMs): void {
    this.#topic.add(['acknowledged', Math.floor(at), -1, {}, alerts]);
  }

  /** To be called regularly with all listed silences. Those that ended before `listedFrom` are no longer listed. */
  keepSilences(silences: Iterable<Silence>, listedFrom: WallMs, now: WallMs): void {
    for (const silence of silences) {
      const endsAt = msOf(silence.endsAt);
      if (endsAt > Math.min(now, listedFrom + SILENCE_LEAD_MS) || this.#writtenSilences.has(silence))
        continue;
      this.#writtenSilences.add(silence);
      this.#topic.add(['silence', endsAt, -1, {}, pastSilenceOf(silence)]);
    }
  }

  write(): void {
    this.#topic.write();
  }

  /** Returns the episode of an alert that is still in memory. */
  ofCurrent(alert: Alert, now: WallMs): Episode {
    return { ...episodeOf(alert, now), receivedAt: this.#receivedAt.get(alert.labels.fingerprint) };
  }

  /** Returns the episodes that were stored last, which may overlap. Rejects with AppError `unavailable`. */
  async search(search: EpisodeSearch): Promise<readonly Episode[]> {
    const { fingerprint: wanted, from, isWanted, limit, matchers, to, withAnnotations } = search;
    const required = matchers.find(({ type, value }) => type === '=' && value !== '');
    const text = wanted ?? (required === undefined ? '' : JSON.stringify(required.value));
    const found: Episode[] = [];
    const labelSets = new Map<Fingerprint, LabelSet>();
    const annotationsOf = withAnnotations === true ? sharingAnnotations() : undefined;
    await this.#topic.search(from, [text], ([fingerprint, startsAt, endsAt, stored, more]) => {
      if (endsAt < Math.max(0, from) || startsAt > to || (wanted ?? fingerprint) !== fingerprint) return true;
      const labels = labelSets.get(fingerprint) ?? LabelSet.fromObject(stored);
      if (!matchesAll(matchers, labels) || isWanted?.(labels) === false) return true;
      labelSets.set(fingerprint, labels);
      const details = more as Details | undefined;
      const annotations = details?.annotations && annotationsOf?.(details.annotations);
      const receivedAt = details?.receivedAt;
      return found.push({ fingerprint, labels, startsAt, endsAt, receivedAt, annotations }) < limit;
    });
    return found;
  }

  /** Adds the time of their first acknowledgement to joined episodes. Rejects with AppError `unavailable`. */
  async withAcknowledgements(episodes: readonly Episode[]): Promise<readonly Episode[]> {
    if (episodes.length === 0) return episodes;
    const times = new Map(episodes.map(({ fingerprint }): [Fingerprint, WallMs[]] => [fingerprint, []]));
    const from = episodes.reduce((first, { startsAt }) => Math.min(first, startsAt), Infinity);
    await this.#searchKind('acknowledged', from, (at, alerts) => {
      for (const fingerprint of alerts as readonly Fingerprint[]) times.get(fingerprint)?.push(at);
    });
    return episodes.map((episode) => {
      const { acknowledgedAt: known = Infinity, endsAt, fingerprint, startsAt } = episode;
      const during = times.get(fingerprint)?.filter((at) => at >= Math.floor(startsAt) && at < endsAt) ?? [];
      return during.length === 0 ? episode : { ...episode, acknowledgedAt: Math.min(known, ...during) };
    });
  }

  /** Returns the stored silences, some of them more than once. Rejects with AppError `unavailable`. */
  async silences(from: WallMs): Promise<readonly PastSilence[]> {
    const found: PastSilence[] = [];
    await this.#searchKind('silence', from, (_, silence) => found.push(silence as PastSilence));
    return found;
  }

  /**
   * Returns the time before which the size limit has deleted lines, if that is after `from`. Rejects with AppError
   * `unavailable`.
   */
  async cutAfter(from: WallMs): Promise<WallMs | undefined> {
    let last = from;
    await this.#searchKind(EPISODES_CUT, from, (at) => (last = Math.max(last, at)));
    return last > from ? last : undefined;
  }

  #searchKind(kind: string, from: WallMs, visit: (at: WallMs, content: unknown) => void): Promise<void> {
    return this.#topic.search(from, [`["${kind}",`], (line) => {
      if (line[0] === kind) visit(line[1], line[4]);
      return true;
    });
  }

  #add(alert: Alert, now: WallMs): void {
    const { endsAt, fingerprint, labels, receivedAt, startsAt } = this.ofCurrent(alert, now);
    this.#receivedAt.delete(fingerprint);
    const annotations = this.#annotationsText(alert, now);
    const details = [
      ...(annotations === undefined ? [] : [`"annotations":${annotations}`]),
      ...(receivedAt === undefined ? [] : [`"receivedAt":${receivedAt}`]),
    ];
    this.#topic.add(
      `["${fingerprint}",${startsAt},${Math.min(endsAt, Math.floor(now))},${labels.toJsonText()},{${details.join(',')}}]`,
    );
  }

  #annotationsText({ annotations }: Alert, now: WallMs): string | undefined {
    if (annotations.size === 0) return '{}';
    const minute = Math.floor(now / 60_000);
    if (this.#annotationBudget.minute !== minute) this.#annotationBudget = { minute, chars: 0 };
    if (this.#annotationBudget.chars >= ANNOTATION_CHARS_PER_MINUTE) return undefined;
    const text = shortAnnotations(annotations).toJsonText();
    this.#annotationBudget.chars += text.length;
    return text;
  }
}

/** The longest values are cut first. The annotation that chooses the route of a Grafana rule comes before all others. */
export function shortAnnotations(annotations: LabelSet): LabelSet {
  if (annotations.toJsonText().length <= ANNOTATION_CHARS_MAX) return annotations;
  const sorted = annotations.pairs.toSorted(
    ([leftName, left], [rightName, right]) =>
      Number(rightName === ROUTE_ANNOTATION) - Number(leftName === ROUTE_ANNOTATION) ||
      left.length - right.length,
  );
  let left = ANNOTATION_CHARS_MAX;
  return LabelSet.of(
    sorted.flatMap(([name, value], index) => {
      const share = name === ROUTE_ANNOTATION ? left : Math.floor(left / (sorted.length - index));
      if (name.length >= share) return [];
      const kept = shortened(value, share - name.length);
      left -= name.length + kept.length;
      return [[name, kept] as const];
    }),
  );
}

/** Never cuts between the two halves of a character. */
const shortened = (text: string, chars: number): string =>
  text.length <= chars ? text : `${text.slice(0, chars - 1).replace(/[\ud800-\udbff]$/, '')}…`;

/** The copies that several replicas have stored, and most episodes of one alert, have the same annotations. */
function sharingAnnotations(): (stored: Texts) => LabelSet | undefined {
  const known = new Map<string, LabelSet>();
  let chars = 0;
  return (stored) => {
    const text = JSON.stringify(stored);
    if (!known.has(text) && (chars += text.length) <= ANNOTATION_CHARS_READ_MAX)
      known.set(text, LabelSet.fromObject(stored));
    return known.get(text);
  };
}

export const pastSilenceOf = (silence: Silence): PastSilence => ({
  id: silence.id,
  matcherSets: silence.matcherSets.map((set) => set.map(plainMatcher)),
  startsAt: msOf(silence.startsAt),
  endsAt: msOf(silence.endsAt),
  updatedAt: msOf(silence.updatedAt),
  createdBy: shortened(silence.createdBy, COMMENT_CHARS_MAX),
  comment: shortened(silence.comment, COMMENT_CHARS_MAX),
});
