/**
 * @module transport/mqtt/mqtt-out
 *
 * Sends messages to MQTT brokers. Like Grafana, it opens a connection for each message.
 */
import { AppError, messageOf, outdatedError, type OutboundMqtt } from '@tocsin/kernel';
import type { IClientOptions, MqttClient } from 'mqtt';
import { RECEIVER_HEADER } from '../access/receiver-requests.ts';
import type { Firewall } from '../firewall.ts';
import { tlsOptionsOf } from '../tls/options.ts';

const KEEPALIVE_SECONDS = 30;
const PLAIN_SCHEMES: ReadonlySet<string> = new Set(['tcp:', 'mqtt:', 'ws:']);
const SCHEMES: ReadonlySet<string> = new Set([...PLAIN_SCHEMES, 'ssl:', 'tls:', 'mqtts:', 'wss:']);

type Message = Parameters<OutboundMqtt['publish']>[0];

export const outboundMqtt = (firewall?: Firewall): OutboundMqtt => ({
  async publish(message) {
    const options = await optionsFor(message, firewall);
    // Loaded on demand, because it is large and rarely needed. In a bundle, a CommonJS package has only a
    // default export.
    const { default: mqtt } = await import('mqtt');
    const client = mqtt.connect(options);
    try {
      const { topic, payload, qos, retain } = message;
      const ended = endOf(client, message.timeoutMs);
      await Promise.race([new Promise<void>((resolve) => client.once('connect', () => resolve())), ended]);
      if (message.maySend?.() === false) throw outdatedError();
      await Promise.race([client.publishAsync(topic, payload, { qos, retain }), ended]);
      client.end();
    } catch (error) {
      client.end(true);
      throw error;
    }
  },
});

async function optionsFor(message: Message, firewall: Firewall | undefined): Promise<IClientOptions> {
  const url = URL.canParse(message.brokerUrl) ? new URL(message.brokerUrl) : undefined;
  if (url === undefined || !SCHEMES.has(url.protocol) || url.hostname === '')
    throw AppError.invalid('invalid broker URL: expected one like tcp://host:1883');
  const host = url.hostname.replace(/^\[|\]$/g, '');
  const address = firewall === undefined ? host : await firewall.addressOf(host);
  // The types of the package lack most options of TLS, but it passes them on.
  const tls: object = PLAIN_SCHEMES.has(url.protocol) ? {} : tlsOptionsOf(message.tls ?? {}, host);
  return {
    protocol: url.protocol.slice(0, -1) as NonNullable<IClientOptions['protocol']>,
    hostname: address,
    ...(url.port === '' ? {} : { port: Number(url.port) }),
    path: url.pathname + url.search,
    ...tls,
    wsOptions: { headers: { Host: url.host, [RECEIVER_HEADER]: 'Host' }, ...tls },
    ...message.login,
    clientId: message.clientId,
    protocolVersion: 4,
    clean: true,
    keepalive: KEEPALIVE_SECONDS,
    // The caller retries instead.
    reconnectPeriod: 0,
  };
}

/** Rejects when the connection fails, ends or takes too long. */
function endOf(client: MqttClient, timeoutMs: number): Promise<never> {
  const ended = new Promise<never>((_, reject) => {
    const timer = setTimeout(
      () =>
        reject(
          new AppError('deadline', `MQTT: the broker did not accept the message within ${timeoutMs} ms`),
        ),
      timeoutMs,
    );
    client.on('error', (cause) => reject(toAppError(cause)));
    client.once('close', () => {
      clearTimeout(timer);
      reject(new AppError('unavailable', 'MQTT: the broker closed the connection'));
    });
  });
  // The promise always rejects in the end, usually when nothing waits for it any more.
  ended.catch(() => undefined);
  return ended;
}

/** Return codes of a broker for a login: wrong user or password, and not authorized. */
const REFUSALS: ReadonlySet<unknown> = new Set([4, 5]);

function toAppError(cause: Error): AppError {
  const { code } = cause as { readonly code?: unknown };
  return new AppError(REFUSALS.has(code) ? 'unauthenticated' : 'unavailable', `MQTT: ${messageOf(cause)}`, {
    cause,
  });
}
