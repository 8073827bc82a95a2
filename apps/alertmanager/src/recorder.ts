/** Writes recorded events to files, stdout and webhooks. */
import { hostname } from 'node:os';
import type { RecorderPorts } from '@tocsin/alertmanager-features';
import { httpPoster } from '@tocsin/http-client';
import { AppError, messageOf, type Lifecycle, type Meter } from '@tocsin/kernel';
import { appendFile, appendStdout, nodeClock, readTextFile, sha256Hex } from '@tocsin/runtime';
import { outboundHttp } from '@tocsin/transport';

/** Undefined without `--enable-feature=event-recorder`. The section is then ignored. */
export async function recorderPorts(
  features: readonly string[],
  { life, meter }: { readonly life: Lifecycle; readonly meter: Meter },
  environment: (name: string) => string | undefined,
): Promise<{ readonly recorder?: RecorderPorts }> {
  if (!features.includes('event-recorder')) return {};
  const { jetStreamPublisher } = await import('./lazy/jetstream.ts');
  const http = outboundHttp({ meter });
  life.onStop("close the event recorder's connections", 2_000, () => http.close());
  const parts = {
    clock: nodeClock(),
    http,
    readSecret: readTextFile,
    environment,
    dialer: 'eventrecorder',
  };
  return {
    recorder: {
      instance: hostname(),
      // Relative paths were resolved against the configuration's folder when it was read.
      openFile: appendFile,
      openStdout: appendStdout,
      openWebhook: (url, httpConfigJson) => {
        const post = httpPoster(url, httpConfigJson, parts);
        return async (request) => ({ error: '', ...(await post(request)) });
      },
      openNats: ({ credentialsFile, servers, subject }) => {
        const credentials = (): Promise<string> =>
          credentialsFile === '' ? Promise.resolve('') : readTextFile(credentialsFile);
        const publisher = jetStreamPublisher({ servers, credentials });
        return {
          post: async ({ body, timeoutMs, type }) => {
            const text = body.trimEnd();
            const message = { subject: `${subject}.${type}`, id: sha256Hex(text), text, timeoutMs };
            try {
              await publisher.publish(message);
              return { status: 'delivered', error: '' };
            } catch (error) {
              // Without a stream, events wait a little in case it is just being created.
              const isPassing =
                error instanceof AppError && (error.isRetryable || error.code === 'precondition');
              return { status: isPassing ? 'retry' : 'failed', error: messageOf(error) };
            }
          },
          close: () => publisher.close(),
        };
      },
      sha256Hex,
    },
  };
}
