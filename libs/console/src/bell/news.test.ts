import { describe, expect, it } from 'vitest';
import { newCriticalProblems } from './news.ts';

const critical = (key: string) => ({ key, since: `12:0${key}`, urgency: 'critical' }) as const;
const warning = (key: string) => ({ ...critical(key), urgency: 'warning' }) as const;

describe('the bell', () => {
  it('rings for problems that begin or become critical, but not for warnings', () => {
    const before = { next: null, problems: [critical('2'), warning('1')] };
    const after = { next: null, problems: [critical('3'), critical('2'), critical('1'), warning('4')] };
    expect(newCriticalProblems(before, after)).toEqual([critical('3'), critical('1')]);
  });

  it('does not ring for an old problem that moves up from the next page', () => {
    const before = { next: 2, problems: [critical('3'), critical('2')] };
    expect(newCriticalProblems(before, { next: null, problems: [critical('4'), critical('1')] })).toEqual([
      critical('4'),
    ]);
  });
});
