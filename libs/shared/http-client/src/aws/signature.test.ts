import { createHash, createHmac } from 'node:crypto';
import { expect, it } from 'vitest';
import { signatureHeaders, type AwsRequest } from './signature.ts';

const KEYS = {
  accessKey: 'AKIDEXAMPLE',
  secretKey: 'wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY',
  sessionToken: '',
};

/** Recorded from Amazon's own library, which sent it to http://127.0.0.1:48081/sns-01. */
const RECORDED_BODY = [
  'Action=Publish&Message=p99+%3E+2s+%3Cfor%3E+5m+%26+rising+https%3A%2F%2Frb.example.com%2Flatency',
  '%3Fx%3D1%26y%3D2%0A%0AAlerts+Firing%3A%0ALabels%3A%0A+-+alertname+%3D+HighLatency%0A+-+case+%3D+',
  'sns-01%0A+-+instance+%3D+web-1%3A9100%0A+-+job+%3D+api%0A+-+severity+%3D+critical%0AAnnotations%',
  '3A%0A+-+description+%3D+p99+%3E+2s+%3Cfor%3E+5m+%26+rising%0A+-+runbook_url+%3D+https%3A%2F%2Frb',
  '.example.com%2Flatency%3Fx%3D1%26y%3D2%0A+-+summary+%3D+Latency+is+high+on+web-1%0ASource%3A+htt',
  'p%3A%2F%2Fprom.example.com%3A9090%2Fgraph%3Fg0.expr%3Dup%2B%253D%253D%2B0%26g0.tab%3D1%0ALabels%',
  '3A%0A+-+alertname+%3D+HighLatency%0A+-+case+%3D+sns-01%0A+-+instance+%3D+web-2%3A9100%0A+-+job+%',
  '3D+api%0A+-+severity+%3D+critical%0AAnnotations%3A%0A+-+description+%3D+p99+%3E+2s+%3Cfor%3E+5m+',
  '%26+rising%0A+-+runbook_url+%3D+https%3A%2F%2Frb.example.com%2Flatency%3Fx%3D1%26y%3D2%0A+-+summ',
  'ary+%3D+Latency+is+high+on+web-2%0ASource%3A+http%3A%2F%2Fprom.example.com%3A9090%2Fgraph%3Fg0.e',
  'xpr%3Dup%2B%253D%253D%2B0%26g0.tab%3D1%0A%0A%0A%0A&Subject=%5BFIRING%3A2%5D+HighLatency+%28sns-0',
  '1+api+critical%29&TopicArn=arn%3Aaws%3Asns%3Aus-east-1%3A123456789012%3Aalerts&Version=2010-03-3',
  '1',
].join('');

it("creates the same signature as Amazon's library", () => {
  const headers = {
    'Amz-Sdk-Invocation-Id': '638ec104-eacb-4ef0-86c1-82a32585c944',
    'Amz-Sdk-Request': 'attempt=1; max=3',
    'Content-Length': '1153',
    'Content-Type': 'application/x-www-form-urlencoded',
  };
  const url = 'http://127.0.0.1:48081/sns-01';
  const request = { method: 'POST', url, headers, body: RECORDED_BODY, region: 'us-east-1', service: 'sns' };
  expect(signatureHeaders(request, KEYS, Date.parse('2026-11-22T00:47:09.7Z'))).toEqual({
    'X-Amz-Date': '20261122T004709Z',
    Authorization:
      'AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20261122/us-east-1/sns/aws4_request, ' +
      'SignedHeaders=amz-sdk-invocation-id;amz-sdk-request;content-length;content-type;host;x-amz-date, ' +
      'Signature=97e4036d023eafa986f3a28f26b800401eaae6f2d3697c75e2fe6e8614a4c1cf',
  });
});

it('signs paths with special characters, queries and session tokens as the server sees them', () => {
  const request: AwsRequest = {
    method: 'POST',
    url: 'https://SNS.example.com:443/a%20b/c?z=1&a-b&a=2&a=*',
    headers: { 'Content-Type': 'text/plain' },
    body: 'Grüße',
    region: 'eu-central-1',
    service: 'sns',
  };
  const headers = signatureHeaders(
    request,
    { ...KEYS, sessionToken: 'token' },
    Date.parse('2026-11-22T00:47:09Z'),
  );
  const hmac = (key: string | Uint8Array, text: string): Uint8Array =>
    createHmac('sha256', key).update(text).digest();
  const hash = (text: string): string => createHash('sha256').update(text).digest('hex');
  const canonical = [
    'POST',
    '/a%2520b/c',
    'a=%2A&a=2&a-b=&z=1',
    'content-type:text/plain',
    'host:sns.example.com',
    'x-amz-date:20261122T004709Z',
    'x-amz-security-token:token',
    '',
    'content-type;host;x-amz-date;x-amz-security-token',
    hash('Grüße'),
  ].join('\n');
  const text = `AWS4-HMAC-SHA256\n20261122T004709Z\n20261122/eu-central-1/sns/aws4_request\n${hash(canonical)}`;
  const key = ['20261122', 'eu-central-1', 'sns', 'aws4_request'].reduce<string | Uint8Array>(
    hmac,
    `AWS4${KEYS.secretKey}`,
  );
  expect(headers['X-Amz-Security-Token']).toBe('token');
  expect(headers['Authorization']).toContain(
    `Signature=${createHmac('sha256', key).update(text).digest('hex')}`,
  );
});
