/** On request, announces new critical problems with a sound and a notification of the browser, on any page. */
import { getProblems, type ProblemPage, type ShownProblem } from '@tocsin/api';
import { useEffect, useRef, useState, type ReactElement } from 'react';
import { useLocation } from 'wouter';
import { nameOf, whereOf } from '../shared/problem.ts';
import { useEndpoint } from '../shared/queries.ts';
import { toast } from '../shared/toast.tsx';
import { newCriticalProblems } from './news.ts';
import { ring, useSoundBlocked } from './sound.ts';

const STORED = 'tocsin.bell';

export function Bell(): ReactElement {
  const [isOn, setOn] = useState(() => storage()?.getItem(STORED) === 'true');
  const isBlocked = useSoundBlocked(isOn);
  const toggle = (): void => {
    setOn(!isOn);
    storage()?.setItem(STORED, String(!isOn));
    if (!isOn) void switchOn();
  };
  const state = isBlocked ? 'on, but silent until you click into the page' : isOn ? 'on' : 'off';
  return (
    <button
      type="button"
      className={`help bell not-phone${isBlocked ? ' blocked' : ''}`}
      aria-label="Announce new critical problems"
      aria-pressed={isOn}
      title={`Sound and notification for new critical problems: ${state}`}
      onClick={toggle}
    >
      <svg
        width="14"
        height="14"
        viewBox="0 0 14 14"
        aria-hidden="true"
        stroke="currentColor"
        strokeLinejoin="round"
      >
        <path
          d="M2 10h10l-1.5-2V5a3.5 3.5 0 0 0-7 0v3zM5.5 12.5h3"
          fill={isOn && !isBlocked ? 'currentColor' : 'none'}
        />
      </svg>
      {isOn && <Announcer />}
    </button>
  );
}

/** Browsers that block cookies throw here. */
function storage(): Storage | undefined {
  try {
    return localStorage;
  } catch {
    return undefined;
  }
}

async function switchOn(): Promise<void> {
  ring();
  const isAllowed = 'Notification' in window && (await Notification.requestPermission()) === 'granted';
  toast(
    isAllowed
      ? 'While this tab is open, new critical problems ring and show a notification.'
      : 'While this tab is open, new critical problems ring. The browser allows no notifications here.',
  );
}

function Announcer(): null {
  const [, navigate] = useLocation();
  const { data: page } = useEndpoint(
    getProblems,
    { sort: 'newest', limit: 25 },
    { refetchIntervalInBackground: true, gcTime: 0 },
  );
  const before = useRef<ProblemPage>(undefined);
  useEffect(() => {
    // After the empty list of a replica that starts, all problems would look new.
    if (page === undefined || page.isStarting) return;
    const [first, ...others] = newCriticalProblems(before.current ?? page, page);
    before.current = page;
    if (first === undefined) return;
    ring();
    notify(first, others.length > 0, () => navigate(others.length > 0 ? '/' : `/problems/${first.key}`));
  }, [navigate, page]);
  return null;
}

function notify(problem: ShownProblem, hasOthers: boolean, open: () => void): void {
  const title = [nameOf(problem), whereOf(problem), hasOthers && 'and others'].filter(Boolean).join(' ');
  try {
    // With the tag, several tabs show only one notification.
    new Notification(title, { body: problem.summary, tag: problem.key + problem.since }).addEventListener(
      'click',
      () => {
        window.focus();
        open();
      },
    );
  } catch {
    // Browsers of phones and tablets do not let pages create notifications.
    toast(title, { label: 'Open', run: open });
  }
}
