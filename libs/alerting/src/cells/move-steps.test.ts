import { cellsOf, type Placement } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import { judgeMove, nextPlacement, type CellReports, type MoveReport } from './move-steps.ts';

const copying: Placement = { cell: 'a', move: { from: 'a', to: 'b', step: 'copying' }, version: 2 };
const leading: Placement = { cell: 'b', move: { from: 'a', to: 'b', step: 'leading' }, version: 2 };

function way(from: Placement, to: string): readonly string[] {
  const next = nextPlacement(from, to);
  return next === undefined ? [] : [`${cellsOf(next).join('+')} ${next.version}`, ...way(next, to)];
}

describe('nextPlacement', () => {
  it('passes through both cells, forwards and backwards', () => {
    expect(way({ cell: 'a', version: 1 }, 'b')).toEqual(['a+b 2', 'b+a 3', 'b 4']);
    expect(way(leading, 'a')).toEqual(['a+b 3', 'a 4']);
  });

  it('refuses a third cell during a move', () => {
    expect(() => nextPlacement(copying, 'c')).toThrow(/moving from cell a to cell b; finish or undo/);
  });
});

describe('judgeMove', () => {
  const copy = { replica: 'a0', ageMs: 1_000, lacking: 0 };
  const cell = (name: string, change: Partial<MoveReport> = {}): CellReports => {
    const replica = `${name}0`;
    const usual = { version: 2, state: 'running', configurationHash: 1, copies: [copy], others: [] } as const;
    return { cell: name, silent: [], reports: [{ replica, members: [replica], ...usual, ...change }] };
  };
  const dead = (name: string): CellReports => ({ cell: name, silent: ['host'], reports: [] });
  const judged = (
    placement: Placement,
    keeping: CellReports,
    leaving?: CellReports,
    isForced = false,
  ): string => judgeMove({ placement, keeping, leaving, isForced }).waitingFor.join();

  it.each<[Partial<MoveReport>, RegExp]>([
    [{}, /^$/],
    [{ members: ['b0', 'b1'] }, /no answer from b1/],
    [{ version: 1, displayName: 'host' }, /^cell b: host has version 1/],
    [{ state: 'absent' }, /has not loaded/],
    [{ state: 'starting' }, /still starting/],
    [{ copies: [] }, /still copying from a0/],
    [{ copies: [{ ...copy, ageMs: 31_000 }] }, /still copying from a0/],
    [{ copies: [{ ...copy, lacking: 2 }] }, /lacks 2/],
    [{ configurationHash: 2 }, /another routing/],
  ])('judges a new replica with %j', (change, expected) => {
    for (const placement of [copying, leading])
      expect(judged(placement, cell('b', change), cell('a'))).toMatch(expected);
  });

  it('takes silence for no evidence, and needs the keeping cell even by force', () => {
    expect(judged(leading, cell('b'), dead('a'))).toBe('cell a: no answer from host');
    expect(judged(leading, cell('b'), { ...dead('a'), silent: [] })).toMatch(/cell a has no replicas/);
    expect(judged(leading, cell('b'), cell('a', { state: 'absent' }))).toMatch(/nothing to copy/);
    expect(judged(leading, cell('b'), dead('a'), true)).toBe('');
    expect(judged(leading, dead('b'), cell('a'), true)).toMatch(/cell b: no answer/);
  });

  it('gives the lead back while the new cell is dead', () => {
    expect(judged(leading, cell('a'), dead('b'))).toBe('');
    expect(judged(copying, cell('a'), dead('b'))).toMatch(/cell b: no answer/);
  });

  it('is done only when the other cell has let go', () => {
    const others = [{ cell: 'a', isAnswering: true }];
    expect(judged({ cell: 'b', version: 2 }, cell('b', { others }))).toMatch(/waits for cell a to let go/);
  });
});
