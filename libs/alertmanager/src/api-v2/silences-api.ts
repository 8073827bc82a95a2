/** `/api/v2/silences` and `/api/v2/silence/{id}`. */
import { silenceState, type Silence, type SilenceMatcher, type SilenceState } from '@tocsin/alerting';
import type {
  getSilencePage,
  Input,
  ShownMatcher,
  ShownSilence,
  SilenceDetails,
  SilencePage,
} from '@tocsin/api';
import { areMatchersInScope, BODY_BYTES, type HttpResponse, type WallMs } from '@tocsin/kernel';
import { iso, formatMatcher, formatMillis, isResolvedAt } from '@tocsin/model';
import { bodyText } from '@tocsin/wire';
import { empty, malformed, ok, okJson } from '../http/answer.ts';
import { jsonList } from '../http/json-slices.ts';
import { PageCollector, instantKey, readPageRequest } from '../http/paging.ts';
import { readSilence } from '../http/post-body.ts';
import { filters, flag } from '../http/query.ts';
import { endSilences, storeSilence, type SilenceCall } from '../common/silence-changes.ts';
import type { Answer, HttpApiDeps, V2Route } from '../http/route.ts';
import { inSlices } from '../http/slices.ts';

// Upstream also accepts ids without dashes, although no silence has one.
const UUID = /^[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}$/i;
const STATES: readonly SilenceState[] = ['active', 'pending', 'expired'];

export const silenceCalls =
  ({ parts: { clock, settings }, newId }: HttpApiDeps) =>
  ({ tenant, request }: Pick<SilenceCall, 'tenant' | 'request'>): SilenceCall => ({
    tenant,
    request,
    settings,
    now: clock.wall(),
    newId,
  });

export function silenceRoutes(deps: HttpApiDeps): readonly V2Route[] {
  const callOf = silenceCalls(deps);
  const route = (
    method: string,
    path: string,
    answer: (call: SilenceCall, id: string) => Answer,
    action?: string,
  ): V2Route => ({
    method,
    path: `/api/v2/${path}`,
    right: method === 'GET' ? 'view' : 'respond',
    scope: 'checked',
    ...(method === 'POST' && { bodyBytesMax: BODY_BYTES.list }),
    ...(action !== undefined && { action }),
    answer: (request, tenant, { silenceID = '' }) => answer(callOf({ tenant, request }), silenceID),
  });
  return [
    route('GET', 'silences', getSilences),
    route('POST', 'silences', postSilence, 'silence.save'),
    route('GET', 'silence/{silenceID}', withSilence),
    route('DELETE', 'silence/{silenceID}', withSilence, 'silence.expire'),
  ];
}

function getSilences(call: SilenceCall): HttpResponse {
  const found = querySilences(call);
  return okJson(jsonList(found, call.tenant.parts.timers, (silence) => silenceJson(silence, call.now)));
}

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

/** `/api/v2/tocsin/silences` returns the same silences, sorted and in pages, with their total number. */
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

function querySilences({ tenant, request, settings, now }: SilenceCall): readonly Silence[] {
  const filter = filters(request, settings.matcherMode);
  const states = new Set(STATES.filter((state) => flag(request, state, true)));
  return tenant.log.silences
    .query({ filter, states }, now)
    .filter(({ matcherSets }) => areMatchersInScope(request.scope, matcherSets));
}

async function postSilence(call: SilenceCall): Promise<HttpResponse> {
  return ok({ silenceID: await storeSilence(call, readSilence(bodyText(call.request))) });
}

async function withSilence(call: SilenceCall, id: string): Promise<HttpResponse> {
  const { tenant, request, now } = call;
  if (!UUID.test(id))
    return malformed(422, 601, `silenceID in path must be of type uuid: ${JSON.stringify(id)}`);
  const silence = tenant.log.silences.get(id.toLowerCase());
  if (silence === undefined) return empty(404);
  if (request.method === 'GET')
    return areMatchersInScope(request.scope, silence.matcherSets)
      ? okJson(`${silenceJson(silence, now)}\n`)
      : empty(404);
  await endSilences(call, [silence]);
  return empty(200);
}

export const silenceJson = (silence: Silence, now: WallMs): string =>
  JSON.stringify(shownSilence(silence, now));

/**
 * The fields have upstream's order. Tocsin adds the details, and `matcherSets` if there are several;
 * `matchers` holds the first of them.
 */
function shownSilence(silence: Silence, now: WallMs, details?: SilenceDetails): ShownSilence {
  const sets = silence.matcherSets.map((set) => set.map(shownMatcher));
  return {
    id: silence.id,
    status: { state: silenceState(silence, now) },
    updatedAt: formatMillis(silence.updatedAt),
    ...(silence.annotations.size === 0 ? {} : { annotations: silence.annotations.toObject() }),
    comment: silence.comment,
    createdBy: silence.createdBy,
    endsAt: formatMillis(silence.endsAt),
    matchers: sets[0] ?? [],
    ...(sets.length > 1 ? { matcherSets: sets } : {}),
    startsAt: formatMillis(silence.startsAt),
    ...details,
  };
}

export const shownMatcher = ({ name, type, value }: SilenceMatcher): ShownMatcher => ({
  isEqual: type === '=' || type === '=~',
  isRegex: type === '=~' || type === '!~',
  name,
  value,
});
