import type { ProblemPage, ShownProblem } from '@tocsin/api';
import { useMemo, useRef, useState, type ReactElement } from 'react';
import { useLocation } from 'wouter';
import { TakeButton, TakenMark } from '../acks/take-button.tsx';
import { useTake } from '../acks/take.ts';
import { targetOfProblems } from '../acks/target.ts';
import { Button, TextLink } from '../shared/controls.tsx';
import { useView } from '../shared/use-view.ts';
import { Actions } from '../shared/actions.tsx';
import { AlertList } from '../shared/alert-list.tsx';
import { NotifiedList, NotifiedWords } from '../shared/notified-list.tsx';
import { isFolded, leadOf, nameOf, newestOf, notesOf, rowsOf, whereOf, type Row } from '../shared/problem.ts';
import { matchersOfProblems } from '../silences/of-problems.ts';
import { useSilenceTarget } from '../silences/open.ts';
import { Arrange, type ListProps } from './arrange.tsx';
import { SelectionBar, useSelection, type Selection } from './selection.tsx';
import { HiddenAlerts, suppressedWords } from './suppressed.tsx';
import { useFrozen } from './use-frozen.ts';
import { useKeys } from '../shared/keys.ts';
import { toggled, UNSUPPRESSED, type View } from '../shared/view.ts';
import { counted, formatAge, formatCount } from '../shared/words.ts';

/** Keeps the page small; nobody reads more at once. */
const ROWS_SHOWN = 30;

export function ProblemList({ change, page, view }: ListProps): ReactElement {
  const [open, setOpen] = useState<ReadonlySet<string>>(new Set());
  const [limit, setLimit] = useState(ROWS_SHOWN);
  const { gone, handlers, problems: shown, showNew, waiting } = useFrozen(page.problems);
  const list = useRef<HTMLOListElement>(null);
  const rows = useMemo(() => rowsOf(shown, open, view.groupBy === undefined), [shown, open, view.groupBy]);
  const toggle = (key: string): void =>
    setOpen((now) => {
      const next = new Set(now);
      if (!next.delete(key)) next.add(key);
      return next;
    });
  const selection = useSelection(rows.filter((row) => row.problems.some(({ key }) => !gone.has(key))));
  useRowKeys(list, rows, page, selection, view);
  return (
    <div className="list">
      <Arrange page={page} view={view} change={change} />
      <ActiveFilters view={view} change={change} />
      {waiting > 0 && (
        <button type="button" className="new-problems" onClick={showNew}>
          {counted(waiting, 'new problem')}: show {waiting === 1 ? 'it' : 'them'}
        </button>
      )}
      <div className="columns" aria-hidden="true">
        <span />
        <span>Problem</span>
        <span>Where</span>
        <span />
        <span className="right">Alerts</span>
        <span className="right">Inhibits</span>
        <span className="right">Since</span>
        <span>Notified</span>
      </div>
      <ol ref={list} {...handlers}>
        {rows.slice(0, limit).map((row) => (
          <ProblemRow
            key={row.key}
            row={row}
            at={page.at}
            isOpen={open.has(row.key)}
            isGone={row.problems.every(({ key }) => gone.has(key))}
            isInside={!isFolded(row) && open.has(foldOf(rows, row))}
            toggle={toggle}
            selection={selection}
          />
        ))}
      </ol>
      {selection.rows.length > 0 && <SelectionBar selection={selection} />}
      {rows.length > limit && (
        <Button className="more" onClick={() => setLimit(limit + ROWS_SHOWN)}>
          Show {Math.min(ROWS_SHOWN, rows.length - limit)} more of {rows.length}
        </Button>
      )}
      {notesOf(page, rows.length).map((note) => (
        <p className="empty" key={note}>
          {note}
        </p>
      ))}
      <HiddenAlerts counts={page.counts} view={view} />
    </div>
  );
}

/** The key of the unfolded row that contains this one, or ''. */
const foldOf = (rows: readonly Row[], row: Row): string =>
  rows.find((each) => isFolded(each) && each.problems.some(({ key }) => key === row.key))?.key ?? '';

function useRowKeys(
  list: { readonly current: HTMLOListElement | null },
  rows: readonly Row[],
  page: ProblemPage,
  selection: Selection,
  view: View,
): void {
  const { filters } = view;
  const take = useTake();
  const [, navigate] = useLocation();
  const buttons = (): readonly HTMLButtonElement[] => [
    ...(list.current?.querySelectorAll<HTMLButtonElement>('.row') ?? []),
  ];
  const position = (): number =>
    buttons().findIndex((each) => each.parentElement?.contains(document.activeElement) === true);
  const step = (by: number): void => {
    const at = position();
    const next = buttons()[at < 0 ? 0 : at + by];
    next?.focus();
    next?.scrollIntoView({ block: 'nearest' });
  };
  /** The focused problem, or the one on top of the page. */
  const target = (): ShownProblem | undefined => rows[position()]?.problems[0] ?? leadOf(page)?.problem;
  const chosenRows = (): readonly Row[] =>
    selection.rows.length > 0 ? selection.rows : rows.filter((_, index) => index === position());
  useKeys({
    a: () => {
      const chosen = chosenRows().flatMap(({ problems }) => problems);
      if (chosen.length === 0 && page.cause !== null) return take(targetOfProblems([page.cause.problem]));
      take(targetOfProblems(chosen.length > 0 ? chosen : [leadOf(page)?.problem ?? []].flat(), view));
    },
    j: () => step(1),
    k: () => step(-1),
    w: () => {
      const problem = target();
      if (problem !== undefined) navigate(`/problems/${problem.key}`);
    },
    x: () => selection.toggle(rows[position()]),
  });
  useSilenceTarget(() => {
    const chosen = chosenRows();
    if (chosen.length > 0) return chosen.map(({ problems }) => matchersOfProblems(problems, filters));
    return [filters.length > 0 || page.cause === null ? filters : matchersOfProblems([page.cause.problem])];
  });
}

function ActiveFilters({ change, view }: Pick<ListProps, 'change' | 'view'>): ReactElement | null {
  const { filters, receiver, suppressed } = view;
  if (filters.length === 0 && receiver === '' && !suppressed) return null;
  const chip = (text: string, remove: Partial<View>): ReactElement => (
    <li key={text}>
      <button type="button" title="Remove this filter" onClick={() => change(remove)}>
        {text} <span aria-label="remove">×</span>
      </button>
    </li>
  );
  return (
    <ul className="chips" aria-label="Active filters">
      {filters.map((filter) => chip(filter, { filters: toggled(filters, filter) }))}
      {receiver !== '' &&
        chip(`to ${receiver.replace(/^\^\(\?:(.*)\)\$$/, '$1').replaceAll('\\', '')}`, { receiver: '' })}
      {suppressed && chip(suppressedWords(view), UNSUPPRESSED)}
    </ul>
  );
}

interface RowProps {
  readonly row: Row;
  readonly at: string;
  readonly isOpen: boolean;
  /** The row is no longer in the list, and only stays so that no row moves. */
  readonly isGone: boolean;
  /** The row belongs to the unfolded row above it. */
  readonly isInside: boolean;
  readonly selection: Selection;
  readonly toggle: (key: string) => void;
}

function ProblemRow({ at, isGone, isInside, isOpen, row, selection, toggle }: RowProps): ReactElement {
  const { key, problems } = row;
  const first = newestOf(row);
  const [view] = useView();
  const isFold = isFolded(row);
  const sum = (count: (problem: ShownProblem) => number): number =>
    problems.reduce((total, problem) => total + count(problem), 0);
  const leftOut = (what: 'problems' | 'alerts' | 'inhibits'): number =>
    sum(({ folded }) => folded?.[what] ?? 0);
  const alerts = sum(({ firing, inhibited, silenced }) => firing || inhibited + silenced) + leftOut('alerts');
  const inhibits = sum((problem) => problem.inhibits) + leftOut('inhibits');
  const count = problems.length + leftOut('problems');
  const state = first.firing > 0 ? '' : first.silenced > 0 ? 'silenced' : 'inhibited';
  return (
    <li className={`${first.urgency}${isInside ? ' inside' : ''}${isGone || state !== '' ? ' off' : ''}`}>
      <input
        type="checkbox"
        className="row-select not-phone"
        aria-label={`Select ${nameOf(first)} ${whereOf(first)}`}
        checked={selection.rows.includes(row)}
        onChange={() => selection.toggle(row)}
      />
      <button type="button" className="row" aria-expanded={isOpen} onClick={() => toggle(key)}>
        <span className="severity">
          <span className="hidden">{first.severity || 'no severity'}: </span>
        </span>
        <span className="name">
          {nameOf(first)}
          {isFold && <em> ×{formatCount(count)}</em>}
        </span>
        <span className="where">
          {isFold ? `${placeOf(first)} +${formatCount(count - 1)}` : whereOf(first)}
        </span>
        <span className="summary">
          <TakenMark problems={problems} />
          {isGone ? 'no longer in this list' : first.summary}
          {state !== '' && ` (${state})`}
        </span>
        <span className="alerts">
          {alerts > 1 && formatCount(alerts)}
          <span className="hidden">{alerts > 1 ? ' alerts' : '1 alert'}</span>
        </span>
        <span className="inhibits">
          {inhibits > 0 && `+${formatCount(inhibits)}`}
          {inhibits > 0 && <span className="hidden"> other alerts inhibited</span>}
        </span>
        <span className="since">{formatAge(Date.parse(at) - Date.parse(first.since))}</span>
        <NotifiedList problems={problems} at={at} />
      </button>
      {isOpen && isFold && (
        <div className="details">
          <p className="actions">
            <TakeButton target={targetOfProblems(problems, view)} />
          </p>
        </div>
      )}
      {isOpen && count > problems.length && (
        <p className="details">
          <TextLink
            href={`/${location.search || '?'}&filter=${encodeURIComponent(`alertname=${JSON.stringify(nameOf(first))}`)}`}
          >
            Show the other {formatCount(count - problems.length)} with this name
          </TextLink>
        </p>
      )}
      {isOpen && !isFold && (
        <div className="details">
          <p>{first.commonAnnotations['description'] ?? first.summary}</p>
          <p>
            <NotifiedWords problem={first} at={at} />
          </p>
          <Actions problem={first} />
          <AlertList problem={first} at={at} view={view} />
        </div>
      )}
    </li>
  );
}

/** The smallest place, since folded problems mostly share the others. */
const placeOf = (problem: ShownProblem): string => whereOf(problem).split(' · ')[0] ?? '';
