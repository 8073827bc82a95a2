import { expect, it } from 'vitest';
import { findingsOf } from './checks.ts';

it('warns once of a data source that several schedulers may write to', () => {
  const schedulers = ['a', 'b'].map((name) => ({
    name,
    isReady: true,
    rules: 0,
    invalidFiles: [],
    failingRules: [],
    alertmanagers: [],
    writableSources: ['data source shop: its user may do more than read (DELETE)'],
  }));
  expect(findingsOf({ replicas: [], unanswered: [], schedulers })).toMatchObject([
    { check: 'data-source-rights', severity: 'warning', seen: [expect.stringContaining('shop')] },
  ]);
});
