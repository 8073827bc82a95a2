import { describe, expect, it } from 'vitest';
import { afterAttempt, readinessGateOpensAt, judgeFirstJoin } from './readiness-gate.ts';
import type { JoinOutcome, PeerAttempts } from './readiness-gate.ts';

const tried = (...outcomes: JoinOutcome[]): PeerAttempts | undefined =>
  outcomes.reduce<PeerAttempts | undefined>(afterAttempt, undefined);

describe('the first join', () => {
  it('counts as answered as soon as one peer has answered', () => {
    expect(judgeFirstJoin([tried('silent'), undefined, tried('answered')])).toBe('answered');
  });

  it('finds nobody if every peer is unreachable, is this member itself, or keeps rejecting it', () => {
    expect(judgeFirstJoin([tried('unreachable'), tried('self')])).toBe('nobody');
    expect(judgeFirstJoin([tried('rejected', 'rejected', 'rejected')])).toBe('nobody');
    expect(judgeFirstJoin([])).toBe('nobody');
  });

  it('is pending while a peer was not tried, rejected it only a few times, or does not answer', () => {
    expect(judgeFirstJoin([tried('unreachable'), undefined])).toBe('pending');
    expect(judgeFirstJoin([tried('rejected', 'rejected')])).toBe('pending');
    expect(judgeFirstJoin([tried('rejected', 'silent', 'rejected', 'rejected')])).toBe('pending');
    // The peer may have a newer log, which is worth waiting for.
    expect(judgeFirstJoin([tried('unreachable'), tried('silent')])).toBe('pending');
  });
});

describe('the readiness gate', () => {
  const state = { startedAt: 100, countChangedAt: 100 };

  it('opens a second after the number of members last changed, once the first join has ended', () => {
    expect(readinessGateOpensAt({ ...state, firstJoin: 'nobody' }, 60_000)).toBe(1100);
    expect(readinessGateOpensAt({ ...state, firstJoin: 'answered', countChangedAt: 5000 }, 60_000)).toBe(
      6000,
    );
  });

  it('opens after the settle timeout in any case', () => {
    expect(readinessGateOpensAt({ ...state, firstJoin: 'pending' }, 60_000)).toBe(60_100);
    expect(readinessGateOpensAt({ ...state, firstJoin: 'answered', countChangedAt: 60_000 }, 60_000)).toBe(
      60_100,
    );
  });
});
