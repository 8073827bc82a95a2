/** Free ports for servers that tests start. This is exported as `@tocsin/runtime/testing`. */
import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';

const HOST = '127.0.0.1';
/**
 * The number of ports for each worker of Vitest. They need separate ranges, because a port looks free until a
 * server listens on it.
 */
const PORTS = 1_000;
/** The end-to-end tests run beside the unit tests, and take the upper eight of the 16 ranges. */
const RANGE =
  (process.env['TEST_PORT_RANGES'] === 'upper' ? 8 : 0) + (Number(process.env['VITEST_POOL_ID'] ?? 0) % 8);
const PORT_FIRST = 15_000 + PORTS * RANGE;
const PORT_LAST = PORT_FIRST + PORTS - 1;
let nextPort = PORT_FIRST + Math.floor(Math.random() * PORTS);

/**
 * Returns a port that is free for TCP and UDP on 127.0.0.1, and was not returned before. The operating system
 * does not use this range for outgoing connections. So the port stays free until a server starts, and while
 * it restarts.
 */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = nextPort;
    nextPort = port >= PORT_LAST ? PORT_FIRST : port + 1;
    if (await isFree(port)) return port;
  }
}

/** Whether the port is free for TCP and UDP on 127.0.0.1. */
export async function isFree(port: number): Promise<boolean> {
  const tcp = await new Promise<boolean>((resolve) => {
    const server = createServer().once('error', () => resolve(false));
    server.listen(port, HOST, () => server.close(() => resolve(true)));
  });
  return (
    tcp &&
    new Promise<boolean>((resolve) => {
      const socket = createSocket('udp4').once('error', () => resolve(false));
      socket.bind(port, HOST, () => socket.close(() => resolve(true)));
    })
  );
}
