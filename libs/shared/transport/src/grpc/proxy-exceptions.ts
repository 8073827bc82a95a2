import { commaSeparated } from '@tocsin/kernel';

/**
 * grpc-js reaches services of others through the proxy of the environment. Unlike Go, it does so for loopback
 * addresses, too, and it ignores `NO_PROXY` in capitals. Call this before a client is created. It sets the variable
 * that only grpc-js reads, because the client of a trace exporter takes no options.
 */
export function setProxyExceptions(): void {
  const { env } = process;
  const listed = [env['no_grpc_proxy'], env['NO_PROXY'], env['no_proxy'], 'localhost,127.0.0.0/8,::1'];
  env['no_grpc_proxy'] = [...new Set(commaSeparated(listed.join()))].join();
}
