import { describe, expect, it } from 'vitest';
import { failureOf } from '../../delivery.ts';
import { exchangeWith, notifyBy, requestWith, resolvedRequest, type Sent } from '../../testing/fixtures.ts';
import { sns } from './sns.ts';

const KEYS = { access_key: 'AKID', secret_key: 'the-secret-key' };
const TOPIC = 'arn:aws:sns:eu-west-1:123456789012:alerts';
const formOf = (sent: Sent | undefined): Readonly<Record<string, string>> =>
  Object.fromEntries(new URLSearchParams(String(sent?.body)));

describe('SNS messages', () => {
  it('are sent to the region of the topic, with their attributes', async () => {
    const attributes = { 'state_{{ .Status }}': '{{ len .Alerts }}', none: '{{ .CommonLabels.nope }}' };
    const { sent, delivery } = await exchangeWith(sns, { sigv4: KEYS, topic_arn: TOPIC, attributes });
    expect(delivery.status).toBe('delivered');
    expect(sent[0]?.url).toBe('https://sns.eu-west-1.amazonaws.com/');
    expect(formOf(sent[0])).toMatchObject({
      TopicArn: TOPIC,
      'MessageAttributes.entry.1.Name': 'state_firing',
      'MessageAttributes.entry.1.Value.StringValue': '1',
    });
    expect(formOf(sent[0])).not.toHaveProperty('MessageAttributes.entry.2.Name');
  });

  it('are truncated between characters, and have a valid subject', async () => {
    const settings = { sigv4: { ...KEYS, region: 'eu-west-1' }, phone_number: '+15550100' };
    const { sent } = await exchangeWith(sns, { ...settings, message: 'é'.repeat(1000), subject: 'a\nb' });
    expect(formOf(sent[0])).toMatchObject({
      Message: 'é'.repeat(800),
      Subject: 'a b',
      'MessageAttributes.entry.1.Name': 'truncated',
    });
  });

  it('have the same deduplication ID in a FIFO topic only if their text is the same', async () => {
    const settings = { sigv4: KEYS, topic_arn: `${TOPIC}.fifo` };
    const idsOf = async (request = requestWith()): Promise<readonly (string | undefined)[]> => {
      const form = formOf((await exchangeWith(sns, settings, { request })).sent[0]);
      return [form['MessageGroupId'], form['MessageDeduplicationId']];
    };
    const [firing, again, resolved] = [await idsOf(), await idsOf(), await idsOf(resolvedRequest())];
    expect(again).toEqual(firing);
    expect(resolved[0]).toBe(firing[0]);
    expect(resolved[1]).not.toBe(firing[1]);
  });
});

it('assumes a role once and uses it until it expires', async () => {
  const { http, outcome, again, clock } = notifyBy(sns, {
    sigv4: { ...KEYS, role_arn: 'arn:aws:iam::1:role/x', external_id: 'e' },
    topic_arn: TOPIC,
  });
  http.answer = ({ url }) => ({
    status: 200,
    body: url.includes('sts.')
      ? '<Credentials><AccessKeyId>ASIA</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t/+=</SessionToken></Credentials>'
      : '',
  });
  await outcome;
  await again();
  clock.now += 3_600_000;
  await again();
  expect(http.sent.map(({ url }) => /sts|sns/.exec(url)?.[0])).toEqual(['sts', 'sns', 'sns', 'sts', 'sns']);
  expect(formOf(http.sent[0])).toMatchObject({ Action: 'AssumeRole', ExternalId: 'e' });
  expect(http.sent[1]?.headers).toMatchObject({
    'X-Amz-Security-Token': 't/+=',
    Authorization: expect.stringContaining('Credential=ASIA/') as string,
  });
});

describe('AWS credentials outside of the configuration', () => {
  const publishIn = (environment: Readonly<Record<string, string>>, answer: (request: Sent) => string) =>
    exchangeWith(
      sns,
      { topic_arn: TOPIC },
      {
        environment: (name) => environment[name],
        readSecret: (path) =>
          Promise.resolve(path === '/people/a/.aws/credentials' ? '[p]\naws_access_key_id = FILE\n' : 'jwt'),
        answer: (request) => ({ status: 200, body: answer(request) }),
      },
    );

  it.each([
    ['the environment', { AWS_ACCESS_KEY_ID: 'ENV', AWS_SECRET_ACCESS_KEY: 's' }, 'ENV'],
    ['a profile', { AWS_PROFILE: 'p', HOME: '/people/a' }, 'FILE'],
    ['a web identity', { AWS_WEB_IDENTITY_TOKEN_FILE: '/t', AWS_ROLE_ARN: 'r' }, 'STS'],
    ['the container', { AWS_CONTAINER_CREDENTIALS_RELATIVE_URI: '/c' }, 'JSON'],
    ['the machine', {}, 'JSON'],
  ])('are read from %s', async (_, environment, key) => {
    const { sent } = await publishIn(environment, ({ url }) =>
      url.includes('sts.')
        ? '<AccessKeyId>STS</AccessKeyId>'
        : '{"AccessKeyId":"JSON","SecretAccessKey":"s","Token":"t"}',
    );
    expect(sent.at(-1)?.headers['Authorization']).toContain(`Credential=${key}/`);
  });

  it('cause an error if there are none', async () => {
    await expect(publishIn({}, () => '')).rejects.toThrow('no AWS credentials: expected sigv4.access_key');
  });
});

it.each([
  [{ topic_arn: TOPIC, phone_number: '1' }, 'must provide either a Target ARN, Topic ARN, or Phone Number'],
  [{ topic_arn: TOPIC, sigv4: { access_key: 'x' } }, 'must provide a AWS SigV4 Access key and Secret Key'],
])('rejects the settings %j', (settings, message) => {
  expect(() => sns.read(JSON.stringify(settings), {})).toThrow(message);
});

it.each([
  [403, { status: 'failed', reason: 'authError' }],
  [503, { status: 'retry', reason: 'serverError' }],
])('reports the status %d with which AWS refuses a role', async (statusCode, expected) => {
  const failure = await exchangeWith(
    sns,
    { sigv4: { ...KEYS, role_arn: 'r' }, topic_arn: TOPIC },
    { answer: () => ({ status: statusCode, body: '<Code>No</Code>' }) },
  ).catch(failureOf);
  expect(failure).toMatchObject({
    ...expected,
    statusCode,
    error: `operation error STS: AssumeRole: unexpected status code ${statusCode}: No`,
  });
});

it('reports the error message of AWS', async () => {
  const body =
    '<ErrorResponse><Error><Code>NotFound</Code><Message>Topic does not exist</Message></Error></ErrorResponse>';
  const { delivery } = await exchangeWith(
    sns,
    { sigv4: KEYS, topic_arn: TOPIC },
    { answer: () => ({ status: 404, body }) },
  );
  expect(delivery).toMatchObject({ error: 'unexpected status code 404: NotFound: Topic does not exist' });
});
