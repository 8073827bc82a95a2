/** `/api/v2/tocsin/silences` returns the silences of API v2, sorted and in pages, with their total number. */
import type { getSilencePage, Input, SilenceDetails, SilencePage } from '@tocsin/api';
import type { Silence } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import { iso, formatMatcher, isResolvedAt } from '@tocsin/model';
import { querySilences, shownSilence } from '../common/shown-silences.ts';
import { PageCollector, instantKey, readPageRequest } from '../http/paging.ts';
import type { SilenceCall } from '../common/silence-changes.ts';
import { inSlices } from '../http/slices.ts';

const SORT_KEYS: ReadonlyMap<string, (silence: Silence) => string> = new Map([
  ['id', ({ id }) => id],
  ['startsAt', ({ startsAt }) => instantKey(startsAt)],
  ['endsAt', ({ endsAt }) => instantKey(endsAt)],
  ['updatedAt', ({ updatedAt }) => instantKey(updatedAt)],
  ['createdBy', ({ createdBy }) => createdBy],
]);

interface PageDeps {
  readonly startedAt: WallMs;
  readonly detailsOf: (
    call: SilenceCall,
    silence: Silence,
    hidden: ReadonlyMap<string, number> | undefined,
  ) => SilenceDetails;
}

export async function silencePage(
  call: SilenceCall,
  input: Input<typeof getSilencePage>,
  { detailsOf, startedAt }: PageDeps,
): Promise<SilencePage> {
  const { now } = call;
  const wanted = readPageRequest(input, {
    isField: (field) => SORT_KEYS.has(field),
    fields: [...SORT_KEYS.keys()].join(', '),
    byDefault: '-startsAt',
  });
  const key = SORT_KEYS.get(wanted.field) ?? (({ id }: Silence): string => id);
  const collector = new PageCollector<Silence>(wanted);
  const onlyId = input.id?.toLowerCase();
  const found = querySilences(call).filter(({ id }) => onlyId === undefined || id === onlyId);
  const words = searchable(input.q ?? '')
    .split(/\s+/, WORDS_MAX)
    .filter(Boolean);
  await inSlices(found, call.tenant.parts.timers, (silence) => {
    if (words.length === 0 || hasWords(silence, words)) collector.add(silence, key(silence), silence.id);
  });
  const { items, next, total } = collector.page();
  const hidden = input.usage ? await hiddenBySilence(call) : undefined;
  const silences = items.map((silence) => shownSilence(silence, now, detailsOf(call, silence, hidden)));
  return { next, silences, total, usageSince: hidden && iso(startedAt) };
}

const WORDS_MAX = 20;
const searchable = (text: string): string => text.replaceAll('"', '').toLowerCase();

function hasWords({ comment, createdBy, id, matcherSets }: Silence, words: readonly string[]): boolean {
  const matchers = matcherSets.flat().map(({ name, type, value }) => formatMatcher(name, type, value));
  const text = searchable([id, ...matchers, comment, createdBy].join(' '));
  return words.every((word) => text.includes(word));
}

/** Counts the firing alerts that each active silence hides. */
async function hiddenBySilence({ now, tenant }: SilenceCall): Promise<Map<string, number>> {
  const counts = new Map<string, number>();
  await inSlices([...tenant.alerts.alerts()], tenant.parts.timers, (alert) => {
    if (isResolvedAt(alert, now)) return;
    for (const id of tenant.log.silences.mutedBy(alert.labels, alert.labels.fingerprint, now))
      counts.set(id, (counts.get(id) ?? 0) + 1);
  });
  return counts;
}
