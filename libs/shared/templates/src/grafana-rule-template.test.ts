import { describe, expect, it } from 'vitest';
import { GrafanaRuleTemplate } from './grafana-rule-template.ts';

const data = {
  labels: Object.entries({ host: 'a', disk: 'sda' }),
  values: Object.entries({
    A: { labels: Object.entries({ host: 'a' }), value: 0.934 },
    B: { labels: Object.entries({ host: 'b' }), value: 1 },
  }),
  value: "[ var='A' labels={host=a} value=0.934 ]",
  externalURL: 'http://grafana.example.com',
};
const expand = (text: string) => new GrafanaRuleTemplate(text, 'Disk').expand(data, 0);

describe('GrafanaRuleTemplate', () => {
  it('gives access to the values of all queries and to the labels', () => {
    expect(expand('{{ $labels.host }}: {{ humanizePercentage $values.A.Value }}').text).toBe('a: 93.4%');
    expect(expand('{{ mergeLabelValues $values }}').text).toBe('host=a, b');
  });

  it('returns the text unchanged when it fails, together with the reason', () => {
    for (const text of ['{{ filterLabelsRe $labels "(" }}', '{{ template "none" }}']) {
      const { error, text: shown } = expand(text);
      expect(shown).toBe(text);
      expect(error?.message).toContain('__alert_Disk');
    }
  });

  it('returns no link if the query is not JSON', () => {
    expect(expand('[{{ graphLink "up" }}]').text).toBe('[]');
  });
});
