import { expect, it } from 'vitest';
import { curlCommand, tocsinCommand } from './commands.ts';
import { BLANK, nextMorning } from './draft.ts';
import { linkedParts } from './words.ts';

it('copies labels and comments so that a shell runs nothing in them', () => {
  const draft = { ...BLANK, lists: [['a="$(reboot)"']], comment: "it's late" };
  const server = { url: 'http://am.test', tenant: 'shop' };
  expect(tocsinCommand(draft, server)).toBe(
    String.raw`tocsin silence add --duration=2h --comment='it'\''s late' --url=http://am.test --tenant=shop -- 'a="$(reboot)"'`,
  );
  expect(curlCommand(draft, server)).toContain(
    String.raw`-H 'X-Scope-OrgID: shop' -d '{"matchers":"a=\"$(reboot)\""`,
  );
});

it('means this morning by "until 08:00" at night, and tomorrow during the day', () => {
  const local = (day: number, hour: number): Date => new Date(2027, 2, day, hour);
  expect(nextMorning(local(27, 3).getTime())).toBe(local(27, 8).toISOString());
  expect(nextMorning(local(27, 8).getTime())).toBe(local(28, 8).toISOString());
});

it('links tickets and web addresses in a comment, but no scripts', () => {
  const comment = 'A-12, A-1 (https://wiki.test/A-1). javascript:alert(1)';
  const parts = linkedParts(
    comment,
    ['A-1', 'A-12'].map((id) => ({ id, url: `https://jira.test/${id}` })),
  );
  expect(parts.map(({ text }) => text).join('')).toBe(comment);
  expect(parts.flatMap(({ url }) => url ?? [])).toEqual([
    'https://jira.test/A-12',
    'https://jira.test/A-1',
    'https://wiki.test/A-1',
  ]);
});
