/**
 * @module simulation/guarantee/guarantee
 *
 * Checks lines 2 to 10 of the guarantee in docs/reference/high-availability.md. Each line has a file of its own.
 *
 * The checks read only the story of a world (`story.ts`), and excuse only what a line excuses. They import no code of
 * the product, because they would then share its mistakes. `npm run sim -- --mutants` shows that they can fail.
 */
import type { Claim, Violation } from '../checkers/checker.ts';
import { waitsOf } from './flushes.ts';
import { timeouts } from './line-10-timeouts.ts';
import { keepsNotifying, notified } from './line-2-notified.ts';
import { turn } from './line-3-turn.ts';
import { sendingPeer } from './line-4-sending-peer.ts';
import { takeover } from './line-5-takeover.ts';
import { reminders } from './line-6-reminders.ts';
import { duplicatesIn, once } from './line-7-once.ts';
import { duplicates, excuseOf } from './line-8-duplicates.ts';
import { truth } from './line-9-truth.ts';
import type { Finding, Story } from './story.ts';

export interface Verdict {
  readonly violations: readonly Violation[];
  /** For each duplicate that line 8 allows, the words that do so. */
  readonly excused: readonly string[];
}

export const violationsOf = (claim: Claim, findings: Iterable<Finding>): readonly Violation[] =>
  [...findings].map((finding) => ({ claim, ...finding }));

export function checkGuarantee(story: Story): Verdict {
  const waits = waitsOf(story);
  const repeated = duplicatesIn(story);
  return {
    violations: [
      ...violationsOf('line 2 (notified)', notified(story)),
      ...violationsOf('line 3 (turn)', turn(waits)),
      ...violationsOf('line 4 (sending peer)', sendingPeer(waits)),
      ...violationsOf('line 5 (takeover)', takeover(story, waits)),
      ...violationsOf('line 6 (reminders)', reminders(story)),
      ...violationsOf('line 7 (once)', once(story, repeated)),
      ...violationsOf('line 8 (duplicates)', duplicates(story, repeated)),
      ...violationsOf('line 9 (truth)', truth(story)),
      ...violationsOf('line 10 (timeouts)', timeouts(story)),
    ].toSorted((left, right) => left.at - right.at),
    excused: repeated.flatMap((each) => excuseOf(story, each) ?? []),
  };
}

/** For a world outside the assumptions of line 1. */
export const checkKeepsNotifying = (story: Story): Verdict => ({
  violations: violationsOf('keeps notifying', keepsNotifying(story)),
  excused: [],
});
