import { expect, it } from 'vitest';
import { arranged, fittingMinutes, grafanaPanel, withLinks } from './alert-words.ts';

it.each([
  ['https://a.test/x?q={b="c"}|d.\n', ['https://a.test/x?q={b="c"}|d.']],
  [
    'See https://a.test/x, or (http://b.test/Disk_(full)).',
    ['https://a.test/x', 'http://b.test/Disk_(full)'],
  ],
  ['[Runbook](https://a.test/x), [logs](https://b.test)', ['https://a.test/x', 'https://b.test']],
  ['Open <https://b.test/y|the logs> or <a href="https://c.test">', ['https://b.test/y', 'https://c.test']],
  ['javascript:alert(1)', []],
  ['data:text/html,a //evil.test vbscript:b file:///etc/passwd xhttp://a.test http:// http://[', []],
])('finds the links in %j and loses no text', (text, links) => {
  const parts = withLinks(text);
  expect(parts.flatMap(({ href }) => href ?? [])).toEqual(links);
  expect(parts.map((part) => part.text).join('')).toBe(text.trim());
});

it('shows every annotation once', () => {
  expect(arranged({ __orgId__: '1', message: 'm', title: 't', summary: 's', description: ' ' })).toEqual({
    summary: 's',
    description: 'm',
    others: [
      ['title', 't'],
      ['description', ' '],
      ['__orgId__', '1'],
    ],
  });
  expect(arranged({ summary: 's', description: 's' })).toEqual({ summary: 's', description: '', others: [] });
});

it('links to the panel of a Grafana rule', () => {
  const panel = { __dashboardUid__: 'shop', __panelId__: '4' };
  const path = '/alerting/grafana/x/view';
  expect(grafanaPanel(panel, `https://g.test/sub${path}`)).toBe('https://g.test/sub/d/shop?viewPanel=4');
  expect(grafanaPanel({ ...panel, __grafanaUrl__: '' }, `https://ours.test${path}`)).toBeUndefined();
  expect(grafanaPanel(panel, `javascript:a//${path}`)).toBeUndefined();
  expect(grafanaPanel({ __dashboardUid__: '../logout' }, `https://g.test${path}`)).toBeUndefined();
});

it('chooses a period that includes the start of the alert', () => {
  expect([1, 55, 9_999].map((minutes) => fittingMinutes([60, 360], minutes * 60_000))).toEqual([
    60, 360, 360,
  ]);
});
