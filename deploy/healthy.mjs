// HEALTHCHECK of the image. It tries the default port of each program. Pass other ports as arguments.
import { request as http } from 'node:http';
import { request as https } from 'node:https';

const given = process.argv.slice(2);
const ports = given.length > 0 ? given : [9093, 9096, 9099, 3000, 9080];

const isReady = (port, request) =>
  new Promise((ready, fail) => {
    const options = {
      host: '127.0.0.1',
      port,
      path: '/-/ready?state=1',
      // The certificate contains the name that clients use, not localhost.
      rejectUnauthorized: false,
      signal: AbortSignal.timeout(2_000),
    };
    let isEncrypted = false;
    const asked = request(options, async (answer) => {
      let text = '';
      for await (const chunk of answer) text += chunk;
      if (answer.statusCode === 200) ready();
      else fail(new Error(text));
    });
    asked.on('socket', (socket) => socket.on('secureConnect', () => (isEncrypted = true)));
    asked.on('error', (error) => {
      // If the server refuses us because we have no client certificate, it is running. We cannot find out more.
      const isRefusal = /ALERT/.test(error.code) || (isEncrypted && error.code === 'ECONNRESET');
      if (isRefusal) ready();
      else fail(error);
    });
    asked.end();
  });

await Promise.any(ports.flatMap((port) => [isReady(port, http), isReady(port, https)])).catch(
  ({ errors }) => {
    console.error([...new Set(errors.map(({ message }) => message.trim()))].join('; '));
    process.exit(1);
  },
);
process.exit(0);
