/** `tocsin events`: the decisions of one replica as they were recorded. */
import { getEvents, type Output } from '@tocsin/api';
import { call, flagsAsParameters } from '../call-endpoint.ts';
import { outputOf, printJson, type Command } from '../command.ts';
import { printable } from '../output/table.ts';

const FOLLOW_MS = 1_000;

type ShownEvent = Output<typeof getEvents>['events'][number];

export const events: Command = {
  summary: 'shows the latest decisions of one replica: why somebody was, or was not, notified',
  flags: {
    type: { doc: 'only this type: deduplicated, attempted, silenced ...' },
    'group-key': { doc: 'only this group' },
    fingerprint: { doc: 'only this alert' },
    limit: { default: '50', doc: 'number of events, up to 1000' },
    follow: { type: 'boolean', short: 'f', doc: 'keep printing new events until interrupted' },
  },
  run: async (args, deps) => {
    const isFollowing = args.is('follow');
    let after = '';
    do {
      // Each client has a time limit, and following has none.
      const client = deps.client(args.text('url'));
      const given = { ...flagsAsParameters(getEvents, args), after: after || undefined };
      const { events: shown, isGap, lastId } = await call(client, getEvents, given);
      if (after !== '' && isGap)
        deps.printError('Some events are missing here; the replica no longer has them');
      after = lastId;
      if (outputOf(args) !== 'json') for (const event of shown) deps.print(lineOf(event));
      else if (isFollowing) for (const event of shown) printJson(deps, event);
      else printJson(deps, shown);
      if (isFollowing) await deps.wait(FOLLOW_MS);
    } while (isFollowing);
  },
};

function lineOf({ at, decision: { type, ...facts }, replica }: ShownEvent): string {
  return printable(`${new Date(at).toISOString()}  ${replica}  ${type}  ${JSON.stringify(facts)}`);
}
