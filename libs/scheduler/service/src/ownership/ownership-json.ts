/** Shows which scheduler evaluates which groups. */
import type { GroupRunner } from '../rules/group-runner.ts';
import type { Ownership } from './ownership.ts';

const GROUPS_PER_SLICE = 1_000;

/** `ownership` is undefined if this scheduler does not share its groups. */
export async function* ownershipJson(
  replica: string,
  groups: readonly GroupRunner[],
  ownership: Ownership | undefined,
): AsyncGenerator<string> {
  const replicas = ownership?.replicas() ?? [{ name: replica, state: 'evaluating' }];
  yield `{"status":"success","data":{"replicas":${JSON.stringify(replicas)},"groups":[`;
  for (let from = 0; from < groups.length; from += GROUPS_PER_SLICE) {
    const slice = groups.slice(from, from + GROUPS_PER_SLICE).map((group) =>
      JSON.stringify({
        file: group.file,
        name: group.name,
        replicationFactor: String(ownership?.factorOf(group) ?? 'all'),
        evaluatedBy: ownership?.ownersOf(group) ?? [replica],
      }),
    );
    yield (from === 0 ? '' : ',') + slice.join(',');
  }
  yield ']}}';
}
