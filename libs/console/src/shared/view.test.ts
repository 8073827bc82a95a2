import { describe, expect, it } from 'vitest';
import {
  isMatcher,
  matcher,
  matchersOf,
  readView,
  receiverPattern,
  searchText,
  toggled,
  writeView,
} from './view.ts';

describe('the address of a view', () => {
  it('is read back as the same view', () => {
    for (const view of [
      { filters: [], receiver: '', words: '', suppressed: false },
      {
        filters: [matcher('a', 'x,"y" & \\'), 'b=~"c|d"'],
        receiver: 'team\\.a',
        words: 'disk full',
        suppressed: true,
        only: 'inhibited' as const,
        inhibitedBy: ['a="b"', 'c="d"'],
      },
    ])
      expect(readView(writeView(view))).toEqual(view);
    expect(writeView(readView(''))).toBe('');
  });

  it('keeps the grouping of a link to Alertmanager’s page', () => {
    expect(readView('?group=alertname&group=team&customGrouping=true').groupBy).toBe('team');
  });

  it('accepts the parameters in links of notifications', () => {
    expect(
      readView('?silenced=false&inhibited=true&filter=%7Bteam%3D%22db%22%2C%20a%3D~%22b%2Cc%22%7D'),
    ).toEqual({
      filters: ['team="db"', 'a=~"b,c"'],
      receiver: '',
      words: '',
      suppressed: true,
    });
  });
});

it('writes equal matchers in the same way', () => {
  for (const text of ['team=search', ' team = search', '{team="search"}', '"team"=search'])
    expect(matchersOf(text)).toEqual([matcher('team', 'search')]);
  expect(matchersOf('my.label=x')).toEqual([matcher('my.label', 'x')]);
  expect(matchersOf('a=~b|c, d!=')).toEqual(['a=~"b|c"', 'd!=""']);
  for (const text of [String.raw`a=~"b\.\"c"`, String.raw`a=~b\.c`, 'words'])
    expect(matchersOf(text)).toEqual([text]);
});

it.each([
  ['team=search severity=critical', ['team="search"', 'severity="critical"']],
  ['team = search  severity != critical, a!~b', ['team="search"', 'severity!="critical"', 'a!~"b"']],
  ['team="a b=c" "my label"=~d', ['team="a b=c"', '"my label"=~"d"']],
  ['summary=disk is full team=', ['summary="disk is full"', 'team=""']],
  ['url=/a?b=c', ['url="/a?b=c"']],
])('reads %j as %j', (text, matchers) => {
  expect(matchersOf(text)).toEqual(matchers);
});

it('shows the words of the view in the search field, except while somebody types', () => {
  expect(searchText('disk', '')).toBe('');
  expect(searchText('', 'disk')).toBe('disk');
  expect(searchText('disk ', 'disk')).toBe('disk ');
  expect(searchText('team=', '')).toBe('team=');
});

it('tells matchers from plain words', () => {
  expect(['team=search', '{a!="b"}', 'a=~b', '"my label"=x'].map(isMatcher)).toEqual([
    true,
    true,
    true,
    true,
  ]);
  expect(['disk', 'disk full', 'team', '=x', ''].map(isMatcher)).toEqual([false, false, false, false, false]);
  expect(matchersOf('{a="1,2", b=c}')).toEqual(['a="1,2"', 'b="c"']);
  expect(matcher('my.label', 'a\n"b"')).toBe(String.raw`"my.label"="a\n\"b\""`);
  expect(new RegExp(`^${receiverPattern('a.b(c)')}$`).test('a.b(c)')).toBe(true);
  expect(toggled(toggled(['a'], 'b'), 'a')).toEqual(['b']);
});
