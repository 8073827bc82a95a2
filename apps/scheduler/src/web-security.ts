/** Users, certificates and limits of the HTTP server, from `--web.config.file`. */
import type { Logger } from '@tocsin/kernel';
import { openWebSecurity, type ServeHttpOptions } from '@tocsin/transport';

/** Without a `path`, anyone can connect. Rejects with AppError if the file is invalid. */
export async function webSecurity(path: string, logger: Logger): Promise<Pick<ServeHttpOptions, 'security'>> {
  if (path === '') return {};
  const passwordWorkerUrl = new URL('./password-worker.js', import.meta.url);
  return {
    security: await openWebSecurity({
      path,
      passwordWorkerUrl,
      logger,
    }),
  };
}
