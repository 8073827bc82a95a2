/**
 * The environment of a company somewhere else, in which we compare Tocsin with the real programs. In our own, with UTC,
 * no proxy and no route prefix, many differences do not show.
 */
import { createServer, type AddressInfo } from 'node:net';
import type { TestContext } from 'vitest';
import { HOST, stageOfTest, type Stage } from './processes.ts';

/**
 * Like `stageOfTest`. Its processes run in the time zone of Shanghai, and have a proxy that refuses every request,
 * because tests only have internal addresses. The test fails if a process asks the proxy.
 */
export async function foreignStage(context: TestContext, routePrefix = '/alerts/eu'): Promise<Stage> {
  const refused = new Set<string>();
  // This is registered first, so that it runs after the stage has ended.
  context.onTestFinished(() => {
    if (refused.size > 0) throw new Error(`the proxy was asked for: ${[...refused].join(', ')}`);
  });
  const stage = stageOfTest(context);
  const proxy = createServer((socket) => {
    socket.on('error', () => socket.destroy());
    socket.once('data', (request) => {
      refused.add(request.toString().split(' ', 2).join(' '));
      socket.end('HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n');
    });
  });
  await new Promise<void>((listening) => proxy.listen(0, HOST, listening));
  stage.onEnd(() => void proxy.close());
  const url = `http://${HOST}:${(proxy.address() as AddressInfo).port}`;
  const variables = {
    http_proxy: url,
    https_proxy: url,
    grpc_proxy: url,
    all_proxy: url,
    no_proxy: '.corp.test',
  };
  for (const [name, value] of Object.entries(variables))
    stage.env[name] = stage.env[name.toUpperCase()] = value;
  // With NODE_USE_ENV_PROXY, the default clients of Node.js 24 use these variables, too.
  Object.assign(stage.env, { TZ: 'Asia/Shanghai', NODE_USE_ENV_PROXY: '1' });
  stage.routePrefix = routePrefix;
  return stage;
}

/** No client uses a proxy for a loopback address. The address in the result is none, but reaches the same server. */
export const withoutLoopback = (address: string): string => address.replace(HOST, '0.0.0.0');
