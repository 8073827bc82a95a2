import type { CellReport } from '@tocsin/api';
import { describe, expect, it } from 'vitest';
import { findingsOf, findingsWithPorts } from './checks.ts';
import type { ObservedReplica } from './report.ts';

it('warns once of a data source that several schedulers may write to', () => {
  const schedulers = ['a', 'b'].map((name) => ({
    name,
    isReady: true,
    rules: 0,
    invalidFiles: [],
    failingRules: [],
    isEvaluating: true,
    rulesHash: '',
    unknownRouting: [],
    alertmanagers: [],
    writableSources: ['data source shop: its user may do more than read (DELETE)'],
  }));
  expect(findingsOf({ replicas: [], unanswered: [], schedulers })).toMatchObject([
    { check: 'data-source-rights', severity: 'warning', seen: [expect.stringContaining('shop')] },
  ]);
});

it('says which address each line about an unreachable peer is about', () => {
  const address = '10.0.0.2:9094';
  const replica: ObservedReplica = {
    name: 'a',
    status: 'ready',
    position: 0,
    members: [{ name: 'a', address: '10.0.0.1:9094', isSelf: true, isTocsin: true, isAbsent: false }],
    version: '1',
    configurationHash: 'cafe',
    alerts: { count: 0, hash: '' },
    examination: {
      at: 0,
      address: '10.0.0.1:9094',
      label: '',
      isEncrypted: true,
      lookups: [{ peer: 'b:9094', addresses: [address] }],
      probes: [{ address, tcp: 'refused' }],
    },
  };
  const outcome = `nothing listens on ${address}`;
  const line = `a: ${outcome}`;
  expect(findingsWithPorts({ replicas: [replica], unanswered: [] })).toMatchObject([
    { check: 'peer-unreachable', seen: [line], ports: [{ address, outcome, line }] },
  ]);
});

describe('cells', () => {
  /** The first letter of a replica's name is its cell. Each cell has other alerts and its own label. */
  function replica(name: string, more: Partial<CellReport> = {}, peers?: readonly string[]): ObservedReplica {
    const own = name.charAt(0);
    const others = [{ name: own === 'a' ? 'b' : 'a', tenants: 3 }];
    return {
      name,
      status: 'ready',
      position: 0,
      members: (peers ?? [`${own}1`, `${own}2`]).map((each) => ({
        name: each,
        address: `${each}:9094`,
        isSelf: each === name,
        isTocsin: true,
        isAbsent: false,
      })),
      version: '1',
      configurationHash: 'cafe',
      alerts: { count: 1, hash: own },
      isFresh: true,
      examination: { at: 0, address: `${name}:9094`, label: own, isEncrypted: true, lookups: [], probes: [] },
      cell: { name: own, revision: 7, tenants: 3, others, stranded: [], ...more },
    };
  }
  const cellA = [replica('a1'), replica('a2')];
  const cellB = [replica('b1'), replica('b2')];
  const found = (...replicas: readonly ObservedReplica[]): object =>
    Object.fromEntries(findingsOf({ replicas, unanswered: [] }).map(({ check, seen }) => [check, seen]));
  const cutOff = { others: [{ name: 'b', tenants: 3, error: 'connection refused' }] };

  it('are not mistaken for a split cluster, even while a replica has no cell yet', () => {
    expect(found(...cellA, ...cellB)).toEqual({});
    const { cell: _, ...old } = replica('a2');
    expect(found(replica('a1'), old, ...cellB)).toEqual({});
  });

  it('are still checked one by one', () => {
    expect(found(...cellA, replica('b1', {}, ['b1']), replica('b2', {}, ['b2']))).toEqual({
      split: ['separate cluster: b1', 'separate cluster: b2'],
    });
  });

  it('must not be members of one cluster, and must have the same configuration', () => {
    expect(found(replica('a1', {}, ['a1', 'b1']), replica('b1', {}, ['a1', 'b1']))).toEqual({
      'two-clusters': ['replicas of a and b are members of one cluster'],
    });
    expect(found(...cellA, ...cellB.map((each) => ({ ...each, configurationHash: 'beef' })))).toEqual({
      configuration: ['a1, a2: configuration cafe', 'b1, b2: configuration beef'],
    });
  });

  it('report a cell that they cannot reach, and each tenant that runs nowhere once', () => {
    const more = { ...cutOff, stranded: ['tenant shop: no cell has memory left'] };
    expect(found(replica('a1', more), replica('a2', more))).toEqual({
      'cell-unreachable': ['a1, a2: cannot reach cell b, which has 3 tenants: connection refused'],
      'tenant-stranded': ['tenant shop: no cell has memory left'],
    });
  });

  it('may be paused if a TLS handshake times out', () => {
    const linkErrors = ['b1:9095: no TLS handshake within 10000 ms'];
    const findings = findingsOf({ replicas: [{ ...replica('a1'), linkErrors }], unanswered: [] });
    expect(findings.find(({ check }) => check === 'service-links')?.fix).toContain('paused');
  });

  it('may have different revisions of the table, as during each move', () => {
    expect(found(...cellA, replica('b1', { revision: 8 }), replica('b2', { revision: 9 }))).toEqual({});
  });
});
