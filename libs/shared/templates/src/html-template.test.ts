import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ALERTMANAGER_FUNCTIONS } from './alertmanager-functions.ts';
import { TemplateSet } from './template.ts';
import type { Value } from './values.ts';

const set = TemplateSet.of(ALERTMANAGER_FUNCTIONS);
const render = (text: string, data: Value = ''): string =>
  set.compile('page', text, 'html').execute(data, { now: 0 });

describe('an HTML template', () => {
  it.each([
    ['<a title="{{ . }}">', '"><b>', '<a title="&#34;&gt;&lt;b&gt;">'],
    ['<a title={{ . }}>', 'x onclick=y', '<a title=x&#32;onclick&#61;y>'],
    ['<a title={{ . }}>', '', '<a title=ZgotmplZ>'],
    ['<a {{ . }}="1">', 'onclick', '<a ZgotmplZ="1">'],
    ['<a {{ . }}="1">', 'title', '<a title="1">'],
    ['<a href="{{ . }}">', 'JavaScript:alert(1)', '<a href="#ZgotmplZ">'],
    ['<a href=" /x?a={{ . }}">', 'b&c=d', '<a href=" /x?a=b%26c%3dd">'],
    ['<img srcset="{{ . }}">', '/a.png 1x, /b.png 2x', '<img srcset="/a.png 1x, /b.png 2x">'],
    ['<p style="color: {{ . }}">', '#E6522C', '<p style="color: #E6522C">'],
    ['<p style="color: {{ . }}">', 'expr/**/ession(1)', '<p style="color: ZgotmplZ">'],
    ['<p style="background: url({{ . }})">', 'x', '<p style="background: url(ZgotmplZ)">'],
    ['<p style="background: url(x); color: {{ . }}">', 'red', '<p style="background: url(x); color: red">'],
    ['<script>f({{ . }})</script>', '</script>', '<script>f("\\u003c/script\\u003e")</script>'],
    ['<script>f({{ . }})</script>', 5n, '<script>f( 5 )</script>'],
    ['<script>// {{ . }}\nf()</script>', '\nalert()', '<script>// \nf()</script>'],
    ['<script>a / 2; f({{ . }})</script>', 'x', '<script>a / 2; f(ZgotmplZ)</script>'],
    ['<a onclick="f(&quot;{{ . }}&quot;)">', '");x("', '<a onclick="f(&quot;\\u0022);x(\\u0022&quot;)">'],
    [
      '<script type="text/html"><b>{{ . }}</b></script>',
      '<i>',
      '<script type="text/html"><b>&lt;i&gt;</b></script>',
    ],
    ['<title><b>{{ . }}</title>{{ . }}', '<i>', '<title>&lt;b>&lt;i&gt;</title>&lt;i&gt;'],
    ['a<!-- {{ . }} > --><br/>b < c', 'x', 'a<br/>b &lt; c'],
    ['<!DOCTYPE html><p>{{ . }}', 'x', '<!DOCTYPE html><p>x'],
    ['<a title="{{ safeHtml . }}">', '<b>A&amp;B</b>', '<a title="A&amp;B">'],
  ])('%s with %s', (text, value, expected) => {
    expect(render(text, value)).toBe(expected);
  });

  it('escapes a definition separately for each context in which it is called', () => {
    const text = '{{ define "x" }}{{ . }}{{ end }}{{ template "x" . }}<a href="/?{{ template "x" . }}">';
    expect(render(text, 'a&b')).toBe('a&amp;b<a href="/?a%26b">');
  });

  it('follows branches and loops, including break and continue', () => {
    const text =
      '<p {{ if . }}class="a"{{ end }} {{ range 2 }}{{ if . }}{{ break }}{{ end }}x=1 {{ end }}>{{ . }}</p>';
    expect(render(text, '<')).toBe('<p class="a" x=1 >&lt;</p>');
  });

  it('supports definitions that call themselves', () => {
    const text =
      '{{ define "x" }}<i>{{ if . }}{{ template "x" (slice . 1) }}{{ . }}{{ end }}</i>{{ end }}{{ template "x" . }}';
    expect(render(text, '<a')).toBe('<i><i><i></i>a</i>&lt;a</i>');
  });

  it.each([
    ['{{ if . }}<a href="{{ end }}x', 'page:1:6: {{if}} branches end in different contexts: value, text'],
    [
      'a\n{{ range 2 }}<script>{{ end }}',
      'page:2:9: {{range}} branches end in different contexts: content, text',
    ],
    ['<a title="{{ . }}', 'page: ends in a non-text context: value'],
    ['{{ . | html | print }}', 'page:1:3: predefined escaper "html" disallowed in template'],
    ['<a title={{ . | html }}>', 'page:1:12: predefined escaper "html" disallowed in template'],
    ['<a "b">', 'page:1:0: "\\"" in attribute name: "\\"b\\">"'],
  ])('refuses %j', (text, message) => {
    expect(() => render(text)).toThrow(`html/template:${message}`);
  });

  it('is stopped when its analysis would never end', () => {
    const ranges = '{{ range 2 }}<a {{ . }}'.repeat(200) + '{{ end }}'.repeat(200);
    expect(() => render(ranges)).toThrow(/branches end|more than|depth/);
    const chain = Array.from(
      { length: 2000 },
      (_, at) => `{{ define "${at}" }}{{ template "${at + 1}" }}{{ end }}`,
    );
    expect(() => render(`${chain.join('')}{{ template "0" }}`)).toThrow('exceeded maximum template depth');
  });

  it('keeps its tags and attributes, whatever the values are', () => {
    const text = [
      '<p>{{ . }}</p><title>{{ . }}</title><a title="{{ . }}" href="{{ . }}" data-x={{ . }} y=\'{{ . }}\'>',
      '<img src="/{{ . }}?{{ . }}" srcset="{{ . }}" style="a: {{ . }}" onclick="f({{ . }}, \'{{ . }}\')" {{ . }}="1">',
      '<style>p { a: {{ . }} }</style><script>f({{ . }}, "{{ . }}", `{{ . }}`)</script>',
    ].join('');
    // The name and number of attributes of every complete tag.
    const attribute = `\\s+[^\\s=>]+=(?:"[^"]*"|'[^']*'|[^\\s"'=<>\`]+)`;
    const tags = (page: string): readonly string[] =>
      [...page.matchAll(new RegExp(`<(/?[a-z]+)((?:${attribute})*)\\s*>`, 'g'))].map(
        ([, name, all]) => `${name} ${all?.match(new RegExp(attribute, 'g'))?.length ?? 0}`,
      );
    const characters = fc.constantFrom(...'<>"\'`=/ \\&;:!-+(){}$%#?\n\0', 'script', 'é', 'javascript:');
    fc.assert(
      fc.property(fc.array(characters, { maxLength: 12 }), (parts) => {
        const html = render(text, parts.join(''));
        expect(tags(html)).toEqual(tags(render(text, 'x')));
        expect(html.split('<').length).toBe(text.split('<').length);
      }),
    );
  });
});
