/**
 * @module receivers/integrations/grafana/mqtt
 *
 * Publishes the notification to an MQTT broker.
 */
import { AppError, type HttpTls } from '@tocsin/kernel';
import { contentHash } from '../../../content-hash.ts';
import { mqtt as schema } from './settings.ts';
import {
  defineIntegration,
  type IntegrationDefinition,
  type SendJobFor,
} from '../../../define-integration.ts';
import { goJson } from '../../../go-json.ts';
import { extendedData } from '../webhook/body.ts';

type Settings = SendJobFor<typeof schema>['settings'];

export const mqtt: IntegrationDefinition = defineIntegration(schema, async (job) => {
  const { settings, request, context } = job;
  const { brokerUrl, topic, retain, message, username, password } = settings;
  if (context.mqtt === undefined) throw AppError.invalid('this receivers service does not support MQTT');
  const { groupKey } = request;
  const id = contentHash(`${request.notificationId || context.clock.wall()}${groupKey}`);
  await context.mqtt.publish({
    brokerUrl,
    topic,
    retain,
    qos: settings.qos as 0 | 1 | 2,
    payload:
      settings.messageFormat === 'text'
        ? message
        : goJson({ ...extendedData(job), version: '1', groupKey, message }),
    // A broker disconnects an older client that has the same ID. MQTT 3.1.1 guarantees that 23 characters are
    // allowed.
    clientId: settings.clientId || `tocsin_${id.slice(0, 16)}`,
    ...(username === '' ? {} : { login: { username, password } }),
    ...(settings.tlsConfig === undefined ? {} : { tls: tlsOf(settings.tlsConfig) }),
    timeoutMs: Math.max(1, Math.ceil(context.deadline - context.clock.mono())),
    maySend: context.maySend,
  });
  return { status: 'delivered', statusCode: 0 };
});

const tlsOf = (config: NonNullable<Settings['tlsConfig']>): HttpTls => ({
  isUnverified: config.insecureSkipVerify === true,
  ...(config.caCertificate === '' ? {} : { caPem: config.caCertificate }),
  ...(config.clientCertificate === '' ? {} : { certificatePem: config.clientCertificate }),
  ...(config.clientKey === '' ? {} : { keyPem: config.clientKey }),
});
