/** Creates, extends and expires several silences in one request: all of them or none. */
import type { SilenceChange } from '@tocsin/alertmanager-core';
import {
  SILENCES_CREATED_MAX,
  type ChangedSilences,
  type Input,
  type postSilenceExtension,
} from '@tocsin/api';
import { silenceState, type Silence } from '@tocsin/contracts';
import { AppError, requireMatchersInScope, unexpected, type WallMs } from '@tocsin/kernel';
import { addMs, compareInstants, instantOf, msOf, type Instant } from '@tocsin/model';
import { formatDuration } from '@tocsin/settings';
import { QUIET_MS, rollingEnd, type SilenceBehaviour } from '../common/silence-behaviour.ts';
import {
  applyChange,
  checkSilence,
  endSilences,
  silenceSettings,
  withAuthor,
  type SilenceCall,
} from '../common/silence-changes.ts';
import {
  descriptionOf,
  durationMsOf,
  matcherSetsOf,
  requireOneOf,
  timeOf,
  type PostedSilences,
} from './fields.ts';
import { managedSilencesOf } from './managed-silences.ts';

/** Each text of `matchers` becomes a silence of its own, because Alertmanager before 0.32 applies only one set of matchers. */
export async function saveSilences(call: SilenceCall, body: PostedSilences): Promise<ChangedSilences> {
  const known = body.id === undefined ? undefined : unended(call, findSilence(call, body.id));
  const startsAt =
    body.startsAt === undefined
      ? (known?.startsAt ?? instantOf(call.now))
      : timeOf('startsAt', body.startsAt);
  const from = Math.max(msOf(startsAt), call.now);
  const behaviour = readBehaviour(body, from, silenceSettings(call).policy.maxDurationMs);
  const wish = withAuthor(call, {
    id: known?.id,
    startsAt,
    endsAt: readEnd(body, from, behaviour),
    ...descriptionOf(body),
  });
  const changes: SilenceChange[] = [];
  for (const set of matcherSetsOf(
    body,
    call.settings.matcherMode,
    known === undefined ? SILENCES_CREATED_MAX : 1,
  ))
    changes.push(checkSilence(call, { matcherSets: [set], ...wish }, changes));
  const managed = behaviour && {
    value: behaviour,
    store: (silence: Silence) => managedSilencesOf(call.tenant).setBehaviour(silence, behaviour),
  };
  return { silenceIDs: await Promise.all(changes.map((change) => applyChange(call, change, managed))) };
}

function readBehaviour(
  { endAfterQuiet, untilResolved }: PostedSilences,
  from: WallMs,
  maxDurationMs: number,
): SilenceBehaviour {
  const quietMs = endAfterQuiet === undefined ? undefined : durationMsOf('endAfterQuiet', endAfterQuiet);
  if (quietMs !== undefined && quietMs < QUIET_MS)
    throw unexpected('endAfterQuiet', `at least ${formatDuration(QUIET_MS)}`, endAfterQuiet);
  if (untilResolved !== true) return quietMs === undefined ? {} : { quietMs };
  return {
    isUntilResolved: true,
    quietMs: quietMs ?? QUIET_MS,
    ...(maxDurationMs > 0 && { latestEnd: Math.floor(from + maxDurationMs) }),
  };
}

function readEnd(body: PostedSilences, from: WallMs, behaviour: SilenceBehaviour): Instant {
  requireOneOf(body, 'endsAt', 'duration', 'untilResolved');
  const { duration, endsAt } = body;
  if (endsAt !== undefined) return timeOf('endsAt', endsAt);
  return instantOf(
    duration === undefined ? rollingEnd(from, behaviour) : from + durationMsOf('duration', duration),
  );
}

/** Silences keep their author. None gets shorter, so those that last until resolved stay as they are. */
export async function extendSilences(
  call: SilenceCall,
  body: Input<typeof postSilenceExtension>['body'],
): Promise<ChangedSilences> {
  requireOneOf(body, 'by', 'until');
  const wanted = body.by === undefined ? timeOf('until', body.until) : durationMsOf('by', body.by);
  const changes = namedSilences(call, body.ids).flatMap((silence) => {
    const endsAt = typeof wanted === 'number' ? addMs(silence.endsAt, wanted) : wanted;
    const { isUntilResolved = false } = managedSilencesOf(call.tenant).behaviourOf(unended(call, silence));
    return isUntilResolved || compareInstants(endsAt, silence.endsAt) <= 0
      ? []
      : [checkExtension(call, silence, endsAt)];
  });
  return { silenceIDs: await Promise.all(changes.map((change) => applyChange(call, change))) };
}

function checkExtension(call: SilenceCall, silence: Silence, endsAt: Instant): SilenceChange {
  try {
    return checkSilence(call, { ...silence, endsAt });
  } catch (error) {
    throw error instanceof AppError
      ? new AppError(error.code, `silence ${silence.id}: ${error.message}`)
      : error;
  }
}

export async function expireSilences(call: SilenceCall, ids: readonly string[]): Promise<ChangedSilences> {
  const silences = namedSilences(call, ids);
  await endSilences(call, silences);
  return { silenceIDs: silences.map(({ id }) => id) };
}

const namedSilences = (call: SilenceCall, ids: readonly string[]): readonly Silence[] => [
  ...new Set(ids.map((id) => findSilence(call, id))),
];

function findSilence({ tenant, request }: SilenceCall, id: string): Silence {
  const silence = tenant.log.silences.get(id.toLowerCase());
  if (silence === undefined)
    throw new AppError('not-found', `silence ${JSON.stringify(id.slice(0, 64))} not found`);
  requireMatchersInScope(request.scope, silence.matcherSets);
  return silence;
}

/** A form that was open while somebody else expired the silence must not bring it back. */
function unended({ now }: SilenceCall, silence: Silence): Silence {
  if (silenceState(silence, now) !== 'expired') return silence;
  throw new AppError('conflict', `silence ${silence.id} has ended; create a new one`);
}
