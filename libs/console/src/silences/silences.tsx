/** Which silences exist, what they hide, and which ones are coming. */
import {
  getRecurringSilences,
  getSilencePage,
  type Arguments,
  type ShownSilence,
  type SilencePage,
} from '@tocsin/api';
import type { ReactElement } from 'react';
import { useMe } from '../access/use-me.ts';
import { Button } from '../shared/controls.tsx';
import { useNow } from '../shared/live.ts';
import { PageHead, Pending, useParameters } from '../shared/page.tsx';
import { useEndpoint } from '../shared/queries.ts';
import { UpdateErrors } from '../shared/update-errors.tsx';
import { useSettled } from '../shared/use-settled.ts';
import { formatCount, HOUR_MS } from '../shared/words.ts';
import { Calendar } from './calendar.tsx';

import { SilenceList } from './list.tsx';
import { openSilence } from './open.ts';
import { RecurringTable } from './rows.tsx';
import './silences.css';

const CURRENT = { expired: false, sort: 'endsAt' };
const ENDED = { active: false, pending: false, sort: '-endsAt' };

/** The document contains the first silences. If there are more, they are requested right after. */
function useSilences(
  selection: Arguments<typeof getSilencePage>,
  enabled = true,
): { page: SilencePage | undefined; error: Error | null } {
  const first = useEndpoint(getSilencePage, { ...selection, usage: true, limit: 50 }, { enabled });
  const isMore = enabled && first.data?.next !== undefined;
  const all = useEndpoint(getSilencePage, { ...selection, usage: true, limit: 1_000 }, { enabled: isMore });
  return isMore
    ? { page: all.data ?? first.data, error: all.error }
    : { page: first.data, error: first.error };
}

export function Silences(): ReactElement {
  const [parameters] = useParameters();
  const isEnded = parameters.get('state') === 'ended';
  const current = useSilences(CURRENT);
  const ended = useSilences(ENDED, isEnded);
  const { data: recurring = [], error: recurringError } = useEndpoint(getRecurringSilences, {});
  const listed = isEnded ? ended : current;
  // The browser searches the silences that it has. If there are more, the server searches all.
  const q = useSettled(parameters.get('find')?.trim() ?? '');
  const found = useEndpoint(
    getSilencePage,
    { ...(isEnded ? ENDED : CURRENT), q, usage: true, limit: 1_000 },
    { enabled: q !== '' && listed.page?.next !== undefined },
  );
  const page = found.data ?? listed.page;
  const error = found.error ?? listed.error;
  const now = useNow(10_000);
  const mayChange = useMe().may('respond');
  return (
    <div className="page silence-page">
      <PageHead title="Silences" summary={current.page && summaryOf(current.page, now)}>
        {mayChange && (
          <Button className="button main" onClick={() => openSilence()}>
            New silence<kbd aria-hidden="true">s</kbd>
          </Button>
        )}
      </PageHead>
      {page === undefined ? (
        <Pending what="the silences" error={error} />
      ) : (
        <>
          <UpdateErrors of={{ 'the silences': error, 'the recurring silences': recurringError }} />
          <SilenceList page={page} isEnded={isEnded} mayChange={mayChange && !isEnded} now={now} />
          <Calendar silences={current.page?.silences ?? []} recurring={recurring} now={now} />
          {recurring.length > 0 && <RecurringTable all={recurring} now={now} />}
        </>
      )}
    </div>
  );
}

function summaryOf({ silences, total, next }: SilencePage, now: number): string {
  if (next !== undefined) return `${formatCount(total)} active or planned`;
  const active = silences.filter(({ status }) => status.state === 'active');
  const isEndingSoon = ({ endsAt }: ShownSilence): boolean => Date.parse(endsAt) < now + HOUR_MS;
  const counts = {
    active: active.length,
    'ending within an hour': active.filter(isEndingSoon).length,
    'hiding nothing': active.filter(({ hides }) => hides === 0).length,
    planned: silences.length - active.length,
  };
  return Object.entries(counts)
    .flatMap(([what, count]) => (count === 0 ? [] : [`${count} ${what}`]))
    .join(' · ');
}
