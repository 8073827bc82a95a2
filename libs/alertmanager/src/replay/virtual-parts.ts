/** The surroundings of an alertmanager that runs alone, stores nothing, and whose messages all arrive at once. */
import type { AlertmanagerParts } from '@tocsin/alertmanager-core';
import { disabledCluster } from '@tocsin/cluster';
import { ReceiversMethods } from '@tocsin/contracts';
import {
  bidi,
  loopback,
  noMeter,
  noTracer,
  type Logger,
  type RpcLink,
  type VirtualWorld,
} from '@tocsin/kernel';
import { RETENTION_MS, type ReplayConfiguration } from './configuration.ts';

const MINUTE_MS = 60_000;
const ignore = (): undefined => undefined;

export function virtualParts(
  { clock, random, timers }: VirtualWorld,
  { configuration, environment, input }: ReplayConfiguration,
  onError: Logger['error'],
): AlertmanagerParts {
  const logger: Logger = { debug: ignore, info: ignore, warn: ignore, error: onError, with: () => logger };
  return {
    clock,
    timers,
    random,
    logger,
    meter: noMeter,
    tracer: noTracer,
    isReplay: true,
    settings: {
      replica: 'replay',
      retentionMs: RETENTION_MS,
      maintenanceIntervalMs: 15 * MINUTE_MS,
      alertsGcIntervalMs: 30 * MINUTE_MS,
      dispatchStartDelayMs: 0,
      peerTimeoutMs: 15_000,
      silencesMax: 0,
      silenceBytesMax: 0,
      isLoggingSilences: false,
      externalUrl: '',
      configurationFolder: '',
      matcherMode: input.matcherMode ?? 'fallback',
      isNotifyingOnce: input.isNotifyingOnce === true,
      recordedGroupsMax: 0,
      version: { version: '', revision: '', branch: '', buildUser: '', buildDate: '', goVersion: '' },
    },
    store: {
      merge: () => Promise.resolve(),
      load: () => Promise.resolve([]),
      remove: () => Promise.resolve(),
      collectGarbage: () => Promise.resolve(0),
      close: () => Promise.resolve(),
    },
    cluster: disabledCluster(),
    receivers: [acceptingReceivers()],
    events: { emit: ignore, query: () => ({ events: [], lastId: '', isGap: false }) },
    environment,
    readConfiguration: () => Promise.resolve(input.written),
    readDocument: input.readDocument,
    readTemplates: () => Promise.resolve(configuration.templateFiles),
    // The name stands for the secret, so that different files remain different destinations with their own rate limits.
    readSecret: (path) => Promise.resolve(path),
    settingsError: ignore,
  };
}

const acceptingReceivers = (): RpcLink =>
  loopback([
    bidi(ReceiversMethods.notifyStream, (reply) => ({
      onMessage: ({ attempt, notificationId }) =>
        void reply.send({
          notificationId,
          attempt,
          status: 'delivered',
          reason: '',
          error: '',
          retryAfterMs: 0,
          statusCode: 200,
          receiverData: new Map(),
        }),
      onEnd: ignore,
    })),
  ]);
