import { getRuleVersions, restoreRule } from '@tocsin/api';
import { useState, type ReactElement } from 'react';
import { useLocation } from 'wouter';
import { Button } from '../shared/controls.tsx';
import { ConfirmButton } from '../shared/dialog.tsx';
import { Pending } from '../shared/page.tsx';
import { useAction, useEndpoint } from '../shared/queries.ts';
import { call } from '../shared/server.ts';
import { Time } from '../shared/time.tsx';
import { toast } from '../shared/toast.tsx';
import { OWN_PACE, useMayEdit, type PastProps } from './parts.tsx';
import { changesOf } from './rule-words.ts';

const FIRST_VERSIONS = 8;

export function Versions({ at, id, labels }: PastProps): ReactElement {
  const [shown, setShown] = useState(FIRST_VERSIONS);
  const [, navigate] = useLocation();
  const mayRestore = useMayEdit(labels);
  const { data, error } = useEndpoint(
    getRuleVersions,
    { uid: id },
    {
      refetchInterval: 30_000,
      ...OWN_PACE,
    },
  );
  const restore = useAction('Cannot restore the version', async (version: number) => {
    const { uid } = await call(restoreRule, { uid: id, version });
    toast(`Version ${version} is restored.`);
    navigate(`/rules/${uid}`, { replace: true });
  });
  return (
    <section>
      <h2>Versions</h2>
      <div className="list">
        {data === undefined && <Pending what="the versions" error={error} />}
        <ul className="rule-versions">
          {data?.slice(0, shown).map((each, index) => (
            <li key={each.version}>
              <div>
                <p className="dim">
                  <b>Version {each.version}</b> <Time at={each.at} now={at} />
                  {each.by !== '' && ` by ${each.by}`}
                </p>
                <p className="mono">
                  {each.isDeleted
                    ? 'deleted'
                    : index === data.length - 1
                      ? 'oldest known version'
                      : changesOf(each).join('\n')}
                </p>
              </div>
              {index === 0 && <span className="tag">current</span>}
              {index > 0 && mayRestore && !each.isDeleted && (
                <ConfirmButton
                  label="Restore"
                  question={`Restore version ${each.version}?`}
                  isBusy={restore.isPending}
                  onConfirm={() => restore.mutate(each.version)}
                >
                  The rule is evaluated as it was then, so alerts may begin or end. The current version stays
                  in the list.
                </ConfirmButton>
              )}
            </li>
          ))}
        </ul>
        {data !== undefined && data.length > shown && (
          <Button className="more" onClick={() => setShown(Infinity)}>
            Show older ones
          </Button>
        )}
      </div>
    </section>
  );
}
