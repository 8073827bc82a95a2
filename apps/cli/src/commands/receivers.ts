/** `tocsin receivers test`: does a receiver work? */
import { testReceivers } from '@tocsin/api';
import { onlyWord } from '../arguments.ts';
import { call } from '../call-endpoint.ts';
import { CommandFailure, outputOf, printJson, type Command } from '../command.ts';
import { printable } from '../output/table.ts';

export const receiversTest: Command = {
  words: 'NAME',
  summary: 'sends a test message through each integration of a receiver and prints the results',
  details: [
    'The message says that it is a test. The exit code is 1 if a message was not delivered, or is unconfirmed.',
  ],
  flags: { integration: { doc: 'only this type: slack, email ...' } },
  run: async (args, deps) => {
    const receiver = onlyWord(args, 'expected the name of one receiver');
    const body = {
      receiver,
      ...(args.flags.has('integration') && { integration: args.text('integration') }),
    };
    const { receivers } = await call(deps.client(args.text('url')), testReceivers, { body });
    const tested = receivers
      .flatMap(({ integrations }) => integrations)
      .map((each) => (each.isUnconfirmed === true ? { ...each, status: 'unconfirmed' } : each));
    if (outputOf(args) === 'json') printJson(deps, receivers);
    else
      for (const { integration, index, status, error } of tested)
        deps.print(
          printable(`${receiver}/${integration}[${index}]: ${status}${error === '' ? '' : `: ${error}`}`),
        );
    if (tested.some(({ status }) => status !== 'delivered')) throw new CommandFailure('');
  },
};
