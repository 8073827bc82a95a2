/** Grafana's requests were not recorded; the expected ones follow its specification. */
import { expect, it } from 'vitest';
import { exchangeWith } from '../../../testing/fixtures.ts';
import { sns } from './sns.ts';

it('truncates a long SNS subject and says so in an attribute', async () => {
  const settings = {
    sigv4: { region: 'us-east-1', access_key: 'AKID', secret_key: 's' },
    topic_arn: 'arn:aws:sns:us-east-1:1:t',
    subject: 's'.repeat(120),
    message: 'M',
  };
  const { sent } = await exchangeWith(sns, settings);
  expect(Object.fromEntries(new URLSearchParams(String(sent[0]?.body)))).toEqual({
    Action: 'Publish',
    Version: '2010-03-31',
    TopicArn: 'arn:aws:sns:us-east-1:1:t',
    Message: 'M',
    Subject: 's'.repeat(100),
    'MessageAttributes.entry.1.Name': 'subject_truncated',
    'MessageAttributes.entry.1.Value.DataType': 'String',
    'MessageAttributes.entry.1.Value.StringValue': 'true',
  });
});
