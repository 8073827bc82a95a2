import { emptyNotifyRequest } from '@tocsin/contracts';
import { readYaml } from '@tocsin/runtime';
import { expect, it } from 'vitest';
import { buildMessage } from './build-message.ts';

const request = {
  ...emptyNotifyRequest,
  alerts: [
    {
      labels: [{ name: 'team', value: 'search' }],
      annotations: [],
      startsAt: { seconds: 1, nanos: 0 },
      generatorUrl: '',
    },
  ],
};
const built = (description: string): ReturnType<typeof buildMessage> =>
  buildMessage(
    'pagerduty',
    JSON.stringify({ url: 'https://pager.test/', routing_key: 'very-secret-key', description }),
    request,
    readYaml,
  );

it('builds a message with its templates and without its secrets', async () => {
  const { text } = await built('for {{ .CommonLabels.team }}');
  expect(text).toContain('for search');
  expect(text).not.toContain('very-secret-key');
});

it('names a template that fails', async () => {
  expect((await built('{{ template "nowhere" . }}')).errors.join()).toContain('nowhere');
});
