import { AppError } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import { ran } from '../testing/run-command.ts';

const usual = {
  to: 'b',
  leader: 'a',
  follower: 'b',
  isDone: false,
  waitingFor: [],
  confirmed: 0,
  replicas: 4,
};

/** The last answer is repeated. */
function move(words: readonly string[], ...answers: (object | AppError)[]): ReturnType<typeof ran> {
  const post = (): Promise<unknown> => {
    const answer = answers.length > 1 ? answers.shift() : answers[0];
    return answer instanceof AppError ? Promise.reject(answer) : Promise.resolve({ ...usual, ...answer });
  };
  return ran(['tenant', 'move', ...words], { client: { post } });
}

describe('tocsin tenant move', () => {
  it('shows each step, survives a restart of the replica, and succeeds when the cells have confirmed', async () => {
    const restart = new AppError('unavailable', 'connection refused');
    const edit = 'set "version: 3"';
    const { code, errors, printed } = await move(
      ['t1', '--to', 'b'],
      {},
      restart,
      { leader: 'b', edit },
      { isDone: true },
    );
    expect([code, printed]).toEqual([0, ['Tenant t1 lives in cell b.']]);
    expect(errors[0]).toBe(
      '[######------------------] step 1 of 3: cell b copies, cell a leads (0 of 4 replicas ready)',
    );
    expect(errors.join()).toMatch(/connection refused.*step 2 of 3.*safe to edit.*version: 3.*done/s);
  });

  it('fails at the deadline, and says what it waited for and how to go on', async () => {
    const waitingFor = ['cell b: no answer from am-3'];
    const { code, errors } = await move(['t1', '--to', 'b', '--deadline', '10s'], { waitingFor });
    expect([code, errors.length]).toEqual([1, 2]);
    expect(errors.join()).toMatch(
      /no answer from am-3.*within 10s. Cells a and b both hold.*--undo.*--force/s,
    );
  });

  it('does not say that the tenant has moved if the deadline passes in step 3', async () => {
    const { follower: _, ...alone } = usual;
    const post = (): Promise<unknown> => Promise.resolve({ ...alone, leader: 'b' });
    const words = ['tenant', 'move', 't1', '--to', 'b', '--deadline', '10s'];
    const { code, errors } = await ran(words, { client: { post } });
    expect(code).toBe(1);
    expect(errors.at(-1)).toMatch(/within 10s. Cell b notifies, but not all replicas have confirmed/);
  });

  it('asks to undo only once, because the move is gone before the other cell has let go', async () => {
    const { posted } = await move(['t1', '--undo'], { to: 'a' }, { to: 'a', isDone: true });
    expect(posted).toMatchObject([{ tenant: 't1', undo: true }, { to: 'a' }]);
  });

  it.each([[['t1']], [['--to', 'b']], [['t1', '--to', 'b', '--undo']]])('refuses %j', async (words) => {
    expect((await move(words)).code).toBe(2);
  });
});
