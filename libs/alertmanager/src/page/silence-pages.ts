/** The pages that list, show, create and change silences. */
import {
  silenceState,
  type Silence,
  type SilenceMatcher,
  type SilenceRequest,
  type SilenceState,
} from '@tocsin/alerting';
import { AppError, areMatchersInScope, type HttpResponse } from '@tocsin/kernel';
import { createMatcher, parseMatchers, type LabelSet, type Matcher, type MatcherMode } from '@tocsin/model';
import { visibleAlert, visibleSilence } from '../access/visible.ts';
import { last } from '../http/query.ts';
import { checkSilence, endSilences, storeSilence, type SilenceCall } from '../api-v2/silence-changes.ts';
import { pageOf } from './alert-query.ts';
import { hiddenBySilence, hitsOf } from './hits.ts';
import { messagePage, seeOther } from './layout.ts';
import { cookieOf, encode, fieldOf } from './links.ts';
import type { PageDeps, Visit, Visitor } from './visit.ts';
import { silenceFormMain } from './silence-form-view.ts';
import {
  emptyForm,
  extendedEnd,
  fieldOfRefusal,
  formOf,
  formOfSilence,
  linesOf,
  readMatchers,
  readSilenceForm,
  type FormErrors,
  type SilenceForm,
} from './silence-form.ts';
import { SILENCES_PER_PAGE, SILENCE_STATES, silenceMain, silencesMain } from './silences-view.ts';

/** The cookie that stores the author of the last silence. */
const AUTHOR_COOKIE = 'tocsin_author';
const AUTHOR_COOKIE_MAX = 200;
const A_YEAR_SECONDS = 31_536_000;

/** Messages for the values of `?done=`. */
const DONE: ReadonlyMap<string, string> = new Map([
  ['created', 'The silence was created.'],
  ['replaced', 'Changed: the old silence has ended and this one took its place.'],
  ['updated', 'The silence was changed.'],
  ['extended', 'The silence was extended.'],
  ['expired', 'The silence has ended.'],
]);

export function silencePages(
  deps: PageDeps,
): Readonly<Record<'list' | 'one' | 'blank' | 'create' | 'edit' | 'change' | 'extend' | 'expire', Visitor>> {
  const form = new FormPages(deps);
  return {
    list: (visit) => listPage(deps, visit),
    one: (visit, id) =>
      withSilence(visit, id, (silence) => silencePage(visit, silence, { error: undefined, until: '' })),
    blank: (visit) => form.blank(visit),
    create: (visit) => form.posted(visit, undefined),
    edit: (visit, id) => withSilence(visit, id, (silence) => form.edit(visit, silence)),
    change: (visit, id) => withSilence(visit, id, (silence) => form.posted(visit, silence)),
    extend: (visit, id) => withSilence(visit, id, (silence) => extend(deps, visit, silence)),
    expire: (visit, id) =>
      withSilence(visit, id, async (silence) => {
        await endSilences(callOf(deps, visit), [silence]);
        return seeOther(`../${silence.id}?done=expired`);
      }),
  };
}

function withSilence(
  { request, tenant, root, show }: Visit,
  id: string,
  answer: (silence: Silence) => Promise<HttpResponse> | HttpResponse,
): Promise<HttpResponse> | HttpResponse {
  const silence = visibleSilence(tenant, request.scope, id);
  if (silence !== undefined) return answer(silence);
  return show(
    messagePage(root, 'No such silence', 'It does not exist, or it was deleted after its end.'),
    404,
  );
}

async function listPage({ parts }: PageDeps, visit: Visit): Promise<HttpResponse> {
  const { request, tenant, now, root, breathe, show } = visit;
  const search = (last(request, 'filter') ?? '').trim();
  const wanted = last(request, 'state');
  const state = SILENCE_STATES.find((each) => each === wanted) ?? 'active';
  const found =
    search === '' && request.scope === undefined
      ? undefined
      : searched(visit, search, parts.settings.matcherMode).filter(({ matcherSets }) =>
          areMatchersInScope(request.scope, matcherSets),
        );
  const counts = found === undefined ? tenant.log.silences.counts(now) : countStates(found, now);
  const ofState =
    found?.filter((silence) => silenceState(silence, now) === state) ??
    tenant.log.silences.query({ states: new Set([state]) }, now);
  const pages = Math.max(1, Math.ceil(ofState.length / SILENCES_PER_PAGE));
  const page = Math.min(pageOf(request), pages);
  const silences = ofState.slice((page - 1) * SILENCES_PER_PAGE, page * SILENCES_PER_PAGE);
  const isHiding = state === 'active' && silences.length > 0;
  const hidden = isHiding ? await hiddenBySilence(tenant, now, breathe) : new Map<string, number>();
  const unappliedReason = (id: string): string | undefined => tenant.log.silences.unappliedReason(id);
  const main = silencesMain({ state, search, counts, silences, hidden, unappliedReason, page, pages, now });
  return show({ title: 'Silences', place: 'silences', root, main });
}

/** Searches by matchers like the API. If that finds nothing, it searches for the text in all fields. */
function searched({ tenant, now }: Visit, search: string, mode: MatcherMode): readonly Silence[] {
  const { silences } = tenant.log;
  const filter = matchersIn(search, mode);
  if (filter.length > 0) {
    const found = silences.query({ filter }, now);
    if (found.length > 0) return found;
  }
  const words = search.toLowerCase();
  return silences.query({}, now).filter((silence) => wordsOf(silence).includes(words));
}

function matchersIn(search: string, mode: MatcherMode): readonly SilenceMatcher[] {
  try {
    return parseMatchers(search, mode).matchers;
  } catch {
    return [];
  }
}

const wordsOf = ({ id, comment, createdBy, matcherSets }: Silence): string =>
  [id, comment, createdBy, ...matcherSets.map(linesOf)].join('\n').toLowerCase();

function countStates(silences: readonly Silence[], now: number): Record<SilenceState, number> {
  const counts = { active: 0, pending: 0, expired: 0 };
  for (const silence of silences) counts[silenceState(silence, now)]++;
  return counts;
}

async function silencePage(
  { request, tenant, now, root, breathe, show }: Visit,
  silence: Silence,
  extension: { readonly error: string | undefined; readonly until: string },
): Promise<HttpResponse> {
  const excess = tenant.log.silences.unappliedReason(silence.id);
  const hits = await hitsOf(
    tenant,
    excess === undefined ? compiled(silence) : [],
    now,
    breathe,
    request.scope,
  );
  const done = DONE.get(last(request, 'done') ?? '');
  const main = silenceMain({ silence, hits, excess, done, ...extension, root, now });
  const status = extension.error === undefined ? 200 : 400;
  return show({ title: 'Silence', place: 'silences', root, main }, status);
}

/** A set of matchers that does not compile suppresses nothing. */
function compiled({ matcherSets }: Silence): readonly (readonly Matcher[])[] {
  return matcherSets.flatMap((set) => {
    try {
      return [set.map(({ name, type, value }) => createMatcher(name, type, value))];
    } catch {
      return [];
    }
  });
}

const callOf = ({ parts: { settings }, newId }: PageDeps, { tenant, request, now }: Visit): SilenceCall => ({
  tenant,
  request,
  settings,
  now,
  newId,
});

async function extend(deps: PageDeps, visit: Visit, silence: Silence): Promise<HttpResponse> {
  const { fields, now } = visit;
  const until = fieldOf(fields, 'until');
  const by = fieldOf(fields, 'by');
  try {
    if (silenceState(silence, now) === 'expired')
      throw AppError.invalid('it has ended already: recreate it instead');
    const endsAt = extendedEnd(silence, by, by === '' ? until : '');
    const id = await storeSilence(callOf(deps, visit), { ...silence, endsAt });
    return seeOther(`../${id}?done=extended`);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return silencePage(visit, silence, { error: error.message, until });
  }
}

class FormPages {
  readonly #deps: PageDeps;

  constructor(deps: PageDeps) {
    this.#deps = deps;
  }

  /** Fills the form from an alert, a filter or an expired silence. */
  blank(visit: Visit): Promise<HttpResponse> | HttpResponse {
    const { request, tenant } = visit;
    const author = request.identity?.name || cookieOf(request.headers['cookie'], AUTHOR_COOKIE);
    const from = visibleSilence(tenant, request.scope, last(request, 'from') ?? '');
    if (from !== undefined) {
      const again = formOfSilence(from, true);
      return this.#show(visit, { ...again, author: author === '' ? again.author : author });
    }
    const form = { ...emptyForm(author), comment: last(request, 'comment') ?? '' };
    const fingerprint = last(request, 'alert');
    if (fingerprint !== undefined) {
      const alert = visibleAlert(tenant, request.scope, fingerprint);
      if (alert === undefined)
        return this.#show(visit, form, new Map([['form', 'This replica no longer has that alert.']]));
      return this.#show(visit, { ...form, matchers: linesOf(allOf(alert.labels)) });
    }
    return this.#show(visit, { ...form, ...this.#filled(visit) });
  }

  // Invalid text is kept, so that it can be corrected.
  #filled({ request }: Visit): Pick<SilenceForm, 'matchers'> {
    const given = request.query.filter(([name]) => name === 'filter').map(([, value]) => value);
    try {
      const { matcherMode } = this.#deps.parts.settings;
      return { matchers: linesOf(given.flatMap((text) => parseMatchers(text, matcherMode).matchers)) };
    } catch {
      return { matchers: given.join('\n') };
    }
  }

  edit(visit: Visit, silence: Silence): Promise<HttpResponse> | HttpResponse {
    if (!isEditable(silence, visit.now)) return notEditable(visit);
    return this.#show(visit, formOfSilence(silence, false), NO_ERRORS, silence);
  }

  async posted(visit: Visit, known: Silence | undefined): Promise<HttpResponse> {
    const { fields, now } = visit;
    if (known !== undefined && !isEditable(known, now)) return notEditable(visit);
    const { parts } = this.#deps;
    const form = formOf(fields);
    const { matchers, wish, errors } = readSilenceForm(form, {
      mode: parts.settings.matcherMode,
      now,
      known,
      annotations: this.#annotations(visit, known),
    });
    if (wish === undefined) return this.#show(visit, form, errors, known, isPreview(visit) ? 200 : 400);
    const isSeen = matchers !== undefined && linesOf(matchers) === form.previewed;
    const refusal = this.#refusalOf(visit, wish);
    if (refusal !== undefined) return this.#show(visit, form, refusal, known, 400);
    if (isPreview(visit)) return this.#show(visit, form, NO_ERRORS, known);
    if (!isSeen) return this.#show(visit, form, NO_ERRORS, known, 200, LOOK_FIRST);
    const id = await storeSilence(callOf(this.#deps, visit), wish);
    const done = known === undefined ? 'created' : known.id === id ? 'updated' : 'replaced';
    return known === undefined
      ? seeOther(`${id}?done=${done}`, authorCookie(form.author))
      : seeOther(`../${id}?done=${done}`);
  }

  /** Changed and recreated silences keep their annotations. */
  #annotations({ request, tenant }: Visit, known: Silence | undefined): LabelSet | undefined {
    return (known ?? visibleSilence(tenant, request.scope, last(request, 'from') ?? ''))?.annotations;
  }

  /** Finds the errors that storing the silence would report, without storing it. */
  #refusalOf(visit: Visit, wish: SilenceRequest): FormErrors | undefined {
    try {
      checkSilence(callOf(this.#deps, visit), wish);
      return undefined;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return new Map([[fieldOfRefusal(error.message), error.message]]);
    }
  }

  async #show(
    visit: Visit,
    form: SilenceForm,
    errors: FormErrors = NO_ERRORS,
    known?: Silence,
    status: number = 200,
    remark?: string,
  ): Promise<HttpResponse> {
    const { request, tenant, now, root, breathe, show } = visit;
    const matchers = this.#matchersOf(form.matchers);
    const hits =
      matchers === undefined ? undefined : await hitsOf(tenant, [matchers], now, breathe, request.scope);
    const from = last(request, 'from');
    const main = silenceFormMain({
      form,
      errors,
      hits,
      previewed: matchers === undefined ? '' : linesOf(matchers),
      isChange: known !== undefined,
      remark,
      action: known !== undefined ? 'edit' : from === undefined ? 'new' : `new?from=${encode(from)}`,
      root,
    });
    const title = known === undefined ? 'New silence' : 'Edit silence';
    return show({ title, place: known === undefined ? 'new' : 'silences', root, main }, status);
  }

  #matchersOf(text: string): readonly Matcher[] | undefined {
    try {
      return readMatchers(text, this.#deps.parts.settings.matcherMode);
    } catch {
      return undefined;
    }
  }
}

const NO_ERRORS: FormErrors = new Map();
const LOOK_FIRST = 'Not saved yet. Check below what this silence would hide, then save again.';

const isPreview = ({ fields }: Visit): boolean => fieldOf(fields, 'do') === 'preview';

// The form supports only one set of matchers, and an expired silence is recreated instead.
const isEditable = (silence: Silence, now: number): boolean =>
  silence.matcherSets.length === 1 && silenceState(silence, now) !== 'expired';

const notEditable = ({ root, show }: Visit): HttpResponse =>
  show(
    messagePage(
      root,
      'Cannot be edited',
      'It has ended, or has several sets of matchers, which the form cannot show.',
    ),
    409,
  );

/** Includes empty values, because an empty label means that the alert does not have it. */
const allOf = (labels: LabelSet): readonly SilenceMatcher[] =>
  labels.pairs.map(([name, value]) => ({ name, type: '=', value }));

/** Without a path, browsers send the cookie only to the pages of silences, whatever prefix a proxy adds. */
const authorCookie = (author: string): string =>
  `${AUTHOR_COOKIE}=${encode([...author.trim()].slice(0, AUTHOR_COOKIE_MAX).join(''))}; Max-Age=${A_YEAR_SECONDS}; HttpOnly; SameSite=Strict`;
