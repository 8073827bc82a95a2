import { VirtualWorld } from '@tocsin/cluster-core/testing';
import { expect, it } from 'vitest';
import { PeerQuestions } from './peer-questions.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

it('does not repeat questions to a replica that is known to answer slowly, until it is fast again', async () => {
  const world = new VirtualWorld({ seed: 'questions', turn });
  let ids: number[] = [];
  const questions = new PeerQuestions({
    clock: world.clock,
    timers: world.timers,
    ask: (body) => void ('id' in body && ids.push(body.id)),
    isNeeded: () => true,
    isPersistent: () => false,
    onAnswered: () => undefined,
  });
  const askedUntilAnswerAfter = async (ms: number): Promise<number> => {
    ids = [];
    questions.compare([0]);
    await world.run(ms);
    questions.onAnswer(ids[0] ?? 0, 1);
    return ids.length;
  };
  const counts: number[] = [];
  for (const ms of [9_000, 7_000, 6_000, 10, 600]) counts.push(await askedUntilAnswerAfter(ms));
  expect(counts).toEqual([4, 1, 1, 1, 2]);
});
