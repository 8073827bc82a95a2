import type { ShownProblem } from '@tocsin/api';
import { Fragment, type ReactElement } from 'react';
import {
  escalationMark,
  isMissed,
  missingPart,
  notifiedOf,
  notifiedSentences,
  VERDICT_WORDS,
  type Notified,
} from './notified.ts';
import { shortError } from './problem.ts';
import { Time } from './time.tsx';
import { formatTime } from './words.ts';

export const VERDICT_SIGNS: Readonly<Record<Notified['verdict'], string>> = {
  notified: '✓',
  unconfirmed: '?',
  retrying: '↻',
  failed: '✕',
  muted: '◐',
  waiting: '…',
  unknown: '?',
};
const SHOWN_MAX = 3;

interface Props {
  readonly problems: readonly ShownProblem[];
  readonly at: string;
}

export function NotifiedList({ at, problems }: Props): ReactElement {
  const all = notifiedOf(problems);
  const escalation = escalationMark(problems);
  const shown = all.length > SHOWN_MAX ? all.slice(0, SHOWN_MAX - 1) : all;
  return (
    <span className="verdicts">
      {shown.map((each) => {
        const part = isMissed(each) ? missingPart(each) : '';
        return (
          <span
            key={each.receiver}
            className={isMissed(each) ? 'failed' : each.verdict}
            title={titleOf(each, at)}
          >
            <i aria-hidden="true">{VERDICT_SIGNS[each.verdict]}</i>
            {each.receiver}
            {part === '' ? (
              <span className="hidden"> {VERDICT_WORDS[each.verdict]} </span>
            ) : (
              `: ${part} not notified${each.verdict === 'waiting' ? ' yet' : ''} `
            )}
          </span>
        );
      })}
      {escalation !== '' && <span className="escalation">{escalation} </span>}
      {all.length > shown.length && <span>{all.length - shown.length} others</span>}
      {all.length === 0 && problems.some(({ firing }) => firing > 0) && (
        <span title="Its routes lead to no integration">nobody</span>
      )}
    </span>
  );
}

const titleOf = (each: Notified, now: string): string =>
  [
    `${each.receiver}:`,
    missingPart(each),
    VERDICT_WORDS[each.verdict],
    each.verdict === 'notified' && each.at !== null && `at ${formatTime(each.at, now)}`,
    each.error !== '' && `(${shortError(each.error, each.statusCode)})`,
  ]
    .filter(Boolean)
    .join(' ');

export const NotifiedWords = ({
  at,
  problem,
}: {
  readonly problem: ShownProblem;
  readonly at: string;
}): ReactElement => (
  <>
    {notifiedSentences(problem).map(({ text, tone }) => {
      const [before, time, after] = text.split(/(\d{4}-\d\d-\d\dT[\d:.]+Z)/);
      const Tag = tone === 'plain' ? Fragment : 'b';
      return (
        <Tag key={text} {...(tone !== 'plain' && { className: tone })}>
          {before}
          {time !== undefined && <Time at={time} now={at} strong />}
          {after}{' '}
        </Tag>
      );
    })}
  </>
);
