/** Adds to an explanation what the other replicas have done, since each replica only records its own decisions. */
import { getExplanation, type Explanation } from '@tocsin/api';
import { AppError, isInScope } from '@tocsin/kernel';
import { compareUtf8 } from '@tocsin/wire';
import { withHiddenInhibitors } from '../common/hidden-inhibitors.ts';
import type { RouteDeps } from '../feature.ts';
import type { Call } from '../http/handle.ts';
import { askOthers, isFromPeer } from '../http/peers.ts';
import { explain } from './explain.ts';
import { withReplicaNames } from './with-replica-names.ts';

export async function explainWithPeers(
  deps: RouteDeps,
  call: Call<typeof getExplanation>,
): Promise<Explanation> {
  const explanation = await (call.input.replicas === 'all' ? merged : explain)(deps, call);
  return isFromPeer(call.input) ? explanation : withReplicaNames(explanation, deps.core.replicaNames);
}

async function merged(deps: RouteDeps, call: Call<typeof getExplanation>): Promise<Explanation> {
  const { input, request, tenant } = call;
  const own = await explain(deps, call).catch(async (error: unknown) => {
    if (!(error instanceof AppError) || error.code !== 'not-found') throw error;
    // This replica may have been down for as long as the alert fired.
    // The others would also list matches outside of the caller's scope.
    const matches = request.scope === undefined ? input.matches : undefined;
    const { answers } = await askOthers(deps.peerRequests, tenant.tenant, getExplanation, {
      ...input,
      matches,
    });
    const known = answers.find(({ alert }) => isInScope(request.scope, alert.labels));
    if (known === undefined) throw error;
    return withHiddenInhibitors(request.scope, { ...known, story: [] });
  });
  // Others do not know the caller's scope, and may find other alerts first, so a filter could lead them to another one.
  const asked =
    request.scope === undefined && own.matches === undefined
      ? input
      : { ...input, fingerprint: own.alert.fingerprint };
  const { answers, missing } = await askOthers(deps.peerRequests, tenant.tenant, getExplanation, asked);
  // With a shared store, a replica may also have the decisions of another one.
  const all = [own, ...withHiddenInhibitors(request.scope, answers)];
  const story = all.flatMap((each, index) => {
    const isShownByOther = (name: string): boolean =>
      all.some(
        (other, at) =>
          other.replica === name || (at < index && other.story.some(({ replica }) => replica === name)),
      );
    return each.story.filter(({ replica }) => replica === each.replica || !isShownByOther(replica));
  });
  return {
    ...own,
    story: story.sort((left, right) => compareUtf8(left.at, right.at)),
    missingReplicas: missing,
  };
}
