import type { ConsoleFiles } from '@tocsin/http-handlers';
import type { Forward, HttpRequest, Random, Seams, Tracer } from '@tocsin/kernel';

/** What the gateway needs from its process. */
export interface GatewayParts extends Seams {
  /** The values of `--alertmanager.url`. */
  readonly alertmanagerUrls: readonly string[];
  /** The values of `--scheduler.url`. */
  readonly schedulerUrls: readonly string[];
  readonly version: string;
  readonly files: ConsoleFiles;
  readonly random: Random;
  readonly tracer: Tracer;
  readonly forward: Forward;
  /** Returns all IP addresses of a name. */
  readonly resolve: (host: string) => Promise<readonly string[]>;
  /** Whether the service has the cluster secret, with which `identityHeaders` signs. */
  readonly canSign?: boolean;
  /** Returns the headers that prove to these processes who has sent this request. */
  readonly identityHeaders: (
    request: HttpRequest,
    processIds: readonly string[],
  ) => Readonly<Record<string, string>>;
}
