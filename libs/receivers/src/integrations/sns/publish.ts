/** Publishes one message to SNS (tests/conformance/spec/integrations.md 5.10) for both Alertmanager and Grafana. */
import {
  awsCredentials,
  awsErrorOf,
  awsHost,
  awsRegion,
  formatForm,
  signatureHeaders,
  type Sigv4Settings,
} from '@tocsin/http-client';
import { AppError } from '@tocsin/kernel';
import { goQuote } from '@tocsin/model';
import { utf8Length } from '@tocsin/wire';
import { contentHash } from '../../content-hash.ts';
import type { SendJob } from '../../define-integration.ts';
import { deliveryOf, withErrorContext } from '../../delivery.ts';
import type { Delivery } from '../../integration.ts';
import { cutBytes } from '../../truncate.ts';
import { bytes, textWithin } from '../../message-size.ts';

const BYTES_MAX = { subject: 100, sms: 1_600, message: 256 * 1024 };
/** This leaves space for the attributes `truncated` and `subject_truncated`. */
const OWN_ATTRIBUTES_BYTES = 64;

interface SnsSettings {
  readonly api_url: string;
  readonly sigv4: (Sigv4Settings & { readonly region: string }) | undefined;
  readonly topic_arn: string;
  readonly phone_number: string;
  readonly target_arn: string;
  readonly subject: string;
  readonly message: string;
  readonly attributes: ReadonlyMap<string, string>;
}

const NO_SIGV4 = { region: '', access_key: '', secret_key: '', profile: '', role_arn: '', external_id: '' };

/** Rejects with AppError. */
export async function publish(settings: SnsSettings, job: SendJob): Promise<Delivery> {
  const { context, send } = job;
  const { topic_arn: topic, target_arn: target, phone_number: phone, sigv4 = NO_SIGV4 } = settings;
  if (topic === '' && target === '' && phone === '')
    throw AppError.invalid('topic_arn, target_arn and phone_number are empty after templating');
  const region = awsRegion(sigv4.region || (topic || target).split(':')[3], job);
  if (job.request.isRestricted === true && sigv4.access_key === '')
    throw AppError.invalid(
      'sigv4: this tenant may not use the AWS credentials of this machine (--tenants.trusted); expected access_key and secret_key',
    );
  const credentials = await awsCredentials(sigv4, region, job);
  const url = settings.api_url === '' ? `https://${awsHost('sns', region)}/` : settings.api_url;
  const headers = { 'Content-Type': 'application/x-www-form-urlencoded' };
  const body = formatForm(fieldsOf(settings, job));
  const now = context.clock.wall();
  const request = { method: 'POST', url, headers, body } as const;
  const secretHeaders = signatureHeaders({ region, service: 'sns', ...request }, credentials, now);
  const answer = await withErrorContext('operation error SNS: Publish', send({ secretHeaders, ...request }));
  return deliveryOf(answer, now, awsErrorOf);
}

/** SNS refuses messages that have attributes with other names. */
const ATTRIBUTE_NAME = /^(?!aws\.|amazon\.|\.)(?!.*\.\.)[\w.-]{1,256}(?<!\.)$/i;

function fieldsOf(settings: SnsSettings, job: SendJob): readonly (readonly [string, string])[] {
  const { dedupKey, rendering } = job;
  const { topic_arn: topic, target_arn: target, phone_number: phone } = settings;
  const given = [...settings.attributes].filter(([, value]) => value !== '');
  const attributes = new Map(given.filter(([name]) => ATTRIBUTE_NAME.test(name)));
  for (const [name] of given)
    if (!attributes.has(name))
      rendering.correct(`attributes: ${goQuote(name)} is not a valid name and was left out`);
  // The name, type and value of each attribute count as part of the message.
  const max = [...attributes].reduce(
    (left, [name, value]) => left - utf8Length(`${name}String${value}`),
    BYTES_MAX.message - OWN_ATTRIBUTES_BYTES,
  );
  const message =
    phone === '' ? textWithin(job, bytes(max), settings.message) : cutBytes(settings.message, BYTES_MAX.sms);
  if (message !== settings.message) attributes.set('truncated', 'true');
  // SNS rejects subjects with line breaks.
  const line = settings.subject.replace(/[\u0000-\u001f\u007f]+/g, ' ');
  const subject = cutBytes(line, BYTES_MAX.subject);
  if (subject !== line) attributes.set('subject_truncated', 'true');
  const fields: readonly (readonly [string, string])[] = [
    ['Action', 'Publish'],
    ['Version', '2010-03-31'],
    ['Message', message],
    ['Subject', subject],
    ['TopicArn', topic],
    ['TargetArn', target],
    ['PhoneNumber', phone],
    ...[...attributes].flatMap(([name, value], index): readonly (readonly [string, string])[] => {
      const entry = `MessageAttributes.entry.${index + 1}`;
      return [
        [`${entry}.Name`, name],
        [`${entry}.Value.DataType`, 'String'],
        [`${entry}.Value.StringValue`, value],
      ];
    }),
    ...(topic.endsWith('.fifo')
      ? [
          ['MessageGroupId', dedupKey()] as const,
          // SNS drops messages with the same ID for five minutes. Two replicas may send the same message, but
          // the message about resolved alerts must get through.
          ['MessageDeduplicationId', contentHash(`${dedupKey()}\n${message}`)] as const,
        ]
      : []),
  ];
  return fields.filter(([, value]) => value !== '');
}
