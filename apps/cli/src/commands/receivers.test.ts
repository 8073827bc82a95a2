import { describe, expect, it } from 'vitest';
import { ran } from '../testing/run-command.ts';

describe('tocsin receivers test', () => {
  it('prints the result for each integration, and exits with 1 if one failed', async () => {
    const integrations = [
      { integration: 'slack', index: 0, status: 'delivered', statusCode: 200, error: '' },
      { integration: 'email', index: 0, status: 'failed', statusCode: 0, error: 'connection refused' },
    ];
    const post = (): Promise<unknown> => Promise.resolve({ receivers: [{ name: 'team', integrations }] });
    const { code, printed, posted } = await ran(['receivers', 'test', 'team'], { client: { post } });
    expect({ code, printed }).toEqual({
      code: 1,
      printed: ['team/slack[0]: delivered', 'team/email[0]: failed: connection refused'],
    });
    expect(posted).toEqual([{ receiver: 'team' }]);
  });

  it('does not call an unconfirmed message delivered', async () => {
    const sent = {
      integration: 'webhook',
      index: 0,
      status: 'delivered',
      statusCode: 200,
      error: 'redirected',
    };
    const integrations = [{ ...sent, isUnconfirmed: true }];
    const post = (): Promise<unknown> => Promise.resolve({ receivers: [{ name: 'team', integrations }] });
    const { code, printed } = await ran(['receivers', 'test', 'team'], { client: { post } });
    expect([code, printed]).toEqual([1, ['team/webhook[0]: unconfirmed: redirected']]);
  });
});

describe('tocsin template render', () => {
  it('renders a template with the alerts of a running alertmanager', async () => {
    const get = (path: string): Promise<unknown> => {
      expect(path).toBe('alerts?filter=alertname%3DDown');
      const alert = (instance: string): object => ({
        labels: { alertname: 'Down', instance },
        annotations: {},
        startsAt: '2026-11-21T10:00:00.000Z',
      });
      return Promise.resolve([alert('a'), alert('b')]);
    };
    const text = '{{ .CommonLabels.alertname }} {{ len .Alerts.Firing }}';
    const args = ['template', 'render', '--template.glob=*.tmpl', '--template.text', text];
    const { written } = await ran([...args, '--alerts', 'alertname=Down'], {
      client: { get },
      files: { 'a.tmpl': '' },
    });
    expect(written).toBe('Down 2');
  });
});
