import type { Logger } from '@tocsin/kernel';
import { expect, it } from 'vitest';
import { OwnName } from './own-name.ts';

const silent = (): void => undefined;
const quiet: Logger = { debug: silent, info: silent, warn: silent, error: silent, with: () => quiet };

it('a member follows its host name to a new address, but not if a DNS server alternates between several', async () => {
  let address = '10.0.0.1:9094';
  let answer: readonly string[] | Error = ['10.0.0.1'];
  const moves: string[] = [];
  const own = new OwnName(
    {
      resolver: {
        resolve: () => (answer instanceof Error ? Promise.reject(answer) : Promise.resolve(answer)),
      },
      logger: quiet,
      address: () => address,
      moveTo: (to) => void moves.push((address = to)),
    },
    'am-0.example.com:9094',
  );
  for (answer of [
    ['10.0.0.1'],
    ['10.0.0.2'],
    ['10.0.0.1'],
    ['10.0.0.2'],
    [],
    new Error('no answer'),
    ['10.0.0.3', '10.0.0.1'],
  ])
    await own.check();
  expect(moves).toEqual([]);
  answer = ['10.0.0.7', '10.0.0.8'];
  await own.check();
  await own.check();
  await own.check();
  expect(moves).toEqual(['10.0.0.7:9094']);
});
