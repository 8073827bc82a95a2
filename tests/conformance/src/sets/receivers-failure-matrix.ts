import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ReceiversMethods, type NotifyOutcome } from '@tocsin/contracts';
import { loopback } from '@tocsin/kernel';
import { outboundHttp } from '@tocsin/transport';
import type { CaseNote, ConformanceSet } from '../conformance-set.ts';
import { betterFor } from '../receivers-better.ts';
import { notifyRequestOf, readGoldenCases, receiversFor } from '../receivers-golden.ts';
import { Recorder, type Reply } from '../receivers-recorder.ts';

interface Row {
  readonly integration: string;
  readonly outcome: string;
  readonly failureReason: string | null;
  readonly failed: boolean;
  readonly error: string | null;
  readonly retried: boolean;
}

/** Where errors name a setting that the matrix had another value for. */
const MATRIX_SETTINGS: Readonly<Record<string, object>> = {
  slack: { channel: 'c' },
  rocketchat: { channel: 'c' },
};
const ERROR_BODY = '{"message":"nope","errors":["e1","e2"]}';

/** Rows of one integration in two versions. */
const CASE_OF: ReadonlyMap<string, string> = new Map([
  ['pagerduty1', 'pagerduty-03'],
  ['pagerduty2', 'pagerduty-01'],
]);

/** One attempt of each row; how often and when to try again is the alertmanager's, and tested there. */
export const set: ConformanceSet = {
  area: 'receivers',
  name: 'failure-matrix',
  async run(dir) {
    const recorder = new Recorder();
    await recorder.start();
    const http = outboundHttp();
    const receivers = receiversFor(recorder.inFrontOf(http));
    const link = loopback(receivers.handlers);
    const { integrations } = await link.call(ReceiversMethods.describe, {}, { deadlineMs: 1000 });
    const golden = readGoldenCases(dir);
    const { rows } = JSON.parse(readFileSync(join(dir, 'receivers/failure-matrix.json'), 'utf8')) as {
      rows: Row[];
    };
    const failed: CaseNote[] = [];
    const notCovered: CaseNote[] = [];
    let passed = 0;
    for (const row of rows) {
      const name = `${row.integration} ${row.outcome}`;
      const caseId = CASE_OF.get(row.integration);
      const first = golden.find(({ id, integration }) =>
        caseId === undefined ? integration === row.integration : id === caseId,
      );
      const notification = first?.notifications[0];
      if (first === undefined || notification === undefined || !integrations.includes(first.integration)) {
        notCovered.push({ case: name, why: `integration ${row.integration} is not built yet` });
        continue;
      }
      recorder.replies = [replyOf(row.outcome)];
      const test = {
        integration: first.integration,
        settingsJson: JSON.stringify({ ...first.config, ...MATRIX_SETTINGS[row.integration] }).replaceAll(
          '127.0.0.1:48081',
          recorder.host,
        ),
        notification: notifyRequestOf(first, notification),
      };
      const outcome = await link.call(ReceiversMethods.test, test, { deadlineMs: 10_000 });
      const why = difference(row, outcome);
      if (why === undefined) passed++;
      else failed.push({ case: name, why });
    }
    await receivers.stop();
    await http.close();
    await recorder.stop();
    return { passed, failed, notCovered };
  },
};

function replyOf(outcome: string): Reply | 'reset' {
  if (outcome === 'reset') return 'reset';
  const json = { 'Content-Type': 'application/json' };
  if (outcome === 'garbage200') return { status: 200, headers: json, body: '{garbage' };
  const status = Number(outcome);
  return { status, headers: json, body: status >= 400 ? ERROR_BODY : '' };
}

/** The rows are of 0.33.1; 0.34 has more reasons, and gives them to these too. */
const REASONS_SINCE_0_34: readonly string[] = ['discord', 'webex', 'telegram'];
const REASON_OF_0_34: ReadonlyMap<string, string> = new Map([
  ['401', 'authError'],
  ['403', 'authError'],
  ['429', 'rateLimited'],
]);

function reasonOf({ integration, outcome, failureReason }: Row): string {
  const status = REASONS_SINCE_0_34.includes(integration) ? Number(outcome) : 0;
  const byStatus = status >= 500 ? 'serverError' : status >= 400 ? 'clientError' : failureReason;
  return REASON_OF_0_34.get(outcome) ?? byStatus ?? '';
}

function difference(row: Row, outcome: NotifyOutcome): string | undefined {
  const better = betterFor(row.integration, row.outcome);
  const status = better?.status ?? (row.failed ? (row.retried ? 'retry' : 'failed') : 'delivered');
  const recorded = row.failed ? reasonOf(row) : '';
  const reason = better?.reason ?? recorded;
  const error =
    better?.error ??
    (row.error ?? '')
      .replace(/^.* attempts: /, '')
      // Some of the recorded errors tell the URL; ours never do.
      .replace(/"http[^"]*"/, '"<redacted>"')
      // The words of Go's JSON parser say no more than the answer, which is quoted.
      .replace(/(?<=JSON response ".*"): .*$/, '');
  const wanted = JSON.stringify({ status, reason, error });
  const got = JSON.stringify({ status: outcome.status, reason: outcome.reason, error: outcome.error });
  return got === wanted ? undefined : `${got}, expected ${wanted}`;
}
