/**
 * @module alertmanager-features/common/silence-changes
 *
 * Every change of a silence by a caller goes through this module: API v2 and Tocsin's own routes.
 * It applies the scope of the caller, the policy and the limits, and describes the change for the audit trail. Of
 * several changes, all are checked before the first is applied.
 */
import {
  compileMatcher,
  expireSilence,
  hasMoreText,
  NO_SILENCE_POLICY,
  setSilence,
  type SilenceChange,
  type SilenceRequest,
  type SilenceSettings,
  type AlertmanagerSettings,
  type TenantAlertmanager,
} from '@tocsin/alertmanager-core';
import { bytesOfSilence, formatMatcherSets, type Silence } from '@tocsin/contracts';
import {
  AppError,
  authorOf,
  isLimitedCaller,
  requireMatchersInScope,
  requireShareOfQuota,
  type HttpRequest,
  type WallMs,
} from '@tocsin/kernel';
import { formatMillis, LabelSet } from '@tocsin/model';
import type { SilenceBehaviour } from './silence-behaviour.ts';
import type { HttpApiDeps } from '../http/route.ts';

/** One request about silences. */
export interface SilenceCall {
  readonly tenant: TenantAlertmanager;
  readonly request: HttpRequest;
  readonly settings: AlertmanagerSettings;
  readonly now: WallMs;
  readonly newId: () => string;
}

export const silenceCalls =
  ({ parts: { clock, settings }, newId }: HttpApiDeps) =>
  ({ tenant, request }: Pick<SilenceCall, 'tenant' | 'request'>): SilenceCall => ({
    tenant,
    request,
    settings,
    now: clock.wall(),
    newId,
  });

/** Makes the signed-in caller the author. Another name that was sent is kept in the annotation `onBehalfOf`. */
export function withAuthor<T extends Pick<SilenceRequest, 'createdBy' | 'annotations'>>(
  { request }: SilenceCall,
  wish: T,
): T {
  const { createdBy, onBehalfOf } = authorOf(request.identity, wish.createdBy);
  if (onBehalfOf === undefined) return { ...wish, createdBy };
  const others = wish.annotations.pairs.filter(([name]) => name !== 'onBehalfOf');
  return { ...wish, createdBy, annotations: LabelSet.of([...others, ['onBehalfOf', onBehalfOf]]) };
}

/**
 * Returns what the wish would change, without changing it. `added` are the silences that the same request creates
 * before this one. Throws AppError `permission`, `invalid`, `not-found` or `limit`.
 */
export function checkSilence(
  call: SilenceCall,
  wish: SilenceRequest,
  added: readonly SilenceChange[] = [],
): SilenceChange {
  const { tenant, request, now, newId } = call;
  const { silences } = tenant.log;
  requireMatchersInScope(request.scope, [
    ...wish.matcherSets,
    ...(silences.get(wish.id ?? '')?.matcherSets ?? []),
  ]);
  try {
    const lookup = { size: silences.size + added.length, get: (id: string) => silences.get(id) };
    const change = setSilence(lookup, wish, now, newId, silenceSettings(call));
    const excess = silences.unappliedReasonFor(wish.matcherSets);
    if (excess !== undefined) throw AppError.invalid(`invalid silence: ${excess}`);
    if (silences.get(change.id) === undefined && isLimitedCaller(request))
      requireShareOfSilences(call, wish.createdBy, added.length + 1);
    const bytes = growthOf(call, change);
    if (bytes > 0)
      tenant.requireMemory({
        kind: 'silences',
        bytes: added.reduce((sum, each) => sum + growthOf(call, each), bytes),
        usedByAuthor: () => bytesUsedBy(wish.createdBy, silences.entries()),
      });
    return change;
  } catch (error) {
    if (error instanceof AppError && error.code === 'limit') tenant.countLimit('silences');
    throw error;
  }
}

/** Throws AppError `limit` if the number of silences is limited, and `wanted` more exceed the share of the author. */
export function requireShareOfSilences(
  { tenant: { limits, log } }: SilenceCall,
  author: string,
  wanted: number,
): void {
  if (limits.silences === 0) return;
  const owned = [...log.silences.entries()].filter(({ createdBy }) => createdBy === author).length;
  const what = 'silences (expired ones and future occurrences included)';
  requireShareOfQuota({ what, max: limits.silences, used: log.silences.size, owned, wanted });
}

function bytesUsedBy(author: string, silences: Iterable<Silence>): number {
  let bytes = 0;
  for (const silence of silences) if (silence.createdBy === author) bytes += bytesOfSilence(silence);
  return bytes;
}

/** Returns the bytes of memory that a change needs. Other times or another author need none. */
function growthOf({ tenant }: SilenceCall, { id, changed }: SilenceChange): number {
  const [before, after] = [tenant.log.silences.get(id), changed.at(-1)];
  if (after === undefined) return 0;
  if (before === undefined) return bytesOfSilence(after);
  // Growth is judged by the whole size, so that many small steps cannot take the reserve for small silences.
  return hasMoreText(after, before) ? bytesOfSilence(after) : 0;
}

/** Stores a checked change and sends it to the peers. Without `behaviour`, an updated silence keeps its own. */
export async function applyChange(
  call: SilenceCall,
  { id, changed }: SilenceChange,
  behaviour?: { readonly value: SilenceBehaviour; readonly store: (silence: Silence) => Promise<void> },
): Promise<string> {
  const { log } = call.tenant;
  const kind = log.silences.get(id) === undefined ? 'created' : 'updated';
  for (const silence of changed) audit(call, silence, silence.id === id ? behaviour?.value : undefined);
  const newest = changed.at(-1);
  await Promise.all([newest && behaviour?.store(newest), log.changeSilences(changed, kind)]);
  return id;
}

/** Returns the ID of the silence, which is new unless an existing one could be updated. Throws like `checkSilence`. */
export const storeSilence = (call: SilenceCall, wish: SilenceRequest): Promise<string> =>
  applyChange(call, checkSilence(call, withAuthor(call, wish)));

/** Has no effect on silences that have ended. Rejects with AppError `permission`. */
export async function endSilences(call: SilenceCall, silences: readonly Silence[]): Promise<void> {
  requireMatchersInScope(
    call.request.scope,
    silences.flatMap(({ matcherSets }) => matcherSets),
  );
  const expired = silences.flatMap((silence) => expireSilence(silence, call.now, call.settings) ?? []);
  for (const silence of expired) audit(call, silence);
  if (expired.length > 0) await call.tenant.log.changeSilences(expired, 'expired');
}

function audit({ request, tenant }: SilenceCall, after: Silence, behaviour?: SilenceBehaviour): void {
  const before = tenant.log.silences.get(after.id);
  request.audit?.({
    object: after.id,
    ...(before && { before: audited(before) }),
    after: { ...audited(after), ...behaviour },
  });
}

const audited = ({ matcherSets, startsAt, endsAt, createdBy, comment, annotations }: Silence): object => ({
  matchers: formatMatcherSets(matcherSets),
  startsAt: formatMillis(startsAt),
  endsAt: formatMillis(endsAt),
  createdBy,
  onBehalfOf: annotations.get('onBehalfOf'),
  comment,
});

export const silenceSettings = ({
  settings,
  tenant: { limits },
}: SilenceCall): Required<SilenceSettings> => ({
  retentionMs: settings.retentionMs,
  maxSilences: limits.silences,
  maxSilenceSizeBytes: limits.silenceBytes,
  mode: settings.matcherMode,
  compile: compileMatcher,
  policy: settings.silencePolicy ?? NO_SILENCE_POLICY,
});
