/** Where Tocsin has another verdict than Alertmanager, and why. `docs/guides/connections.md` lists those not reached. */
import type { Client, Verdict } from './odd-server.ts';

interface Difference {
  readonly why: string;
  readonly servers: readonly string[];
  /** The verdict of Tocsin. */
  readonly verdict: Verdict;
  /** Default: all. */
  readonly clients?: readonly Client[];
}

export const differences: readonly Difference[] = [
  {
    why: 'OpenSSL refuses these, and Node.js cannot turn off one of its checks without turning off all.',
    servers: [
      'certificate: the chain has an untrusted twin before the intermediate',
      'certificate: the extended key usage is "any"',
      'certificate: the key usage allows only signing certificates',
    ],
    verdict: 'unreached',
  },
  {
    why: 'With HTTP/2, undici loses answers, which causes duplicates.',
    servers: ['HTTP: only HTTP/2'],
    verdict: 'unreached',
  },
  {
    why: 'Older versions of Alertmanager reach this server, and a move to Tocsin must not end that.',
    servers: ['TLS: only RSA key exchange'],
    verdict: 'delivered',
  },
  {
    why: 'The server has taken the message, so a retry would be a duplicate.',
    servers: [
      'HTTP: an empty line before the status',
      'HTTP: a header without a colon',
      'HTTP: a header without a name',
      'HTTP: a control character in a header',
      'HTTP: Transfer-Encoding twice',
    ],
    verdict: 'delivered',
  },
  {
    why: 'The status says that the server has taken the message, and the body is not needed.',
    servers: [
      'HTTP: two different Content-Lengths',
      'HTTP: a Content-Length that is no number',
      'HTTP: headers that end with the connection',
    ],
    verdict: 'delivered',
    clients: ['webhook', 'target'],
  },
  {
    why: 'Servers that imitate Slack answer without its "ok".',
    servers: ['HTTP: 204 with a body'],
    verdict: 'delivered',
    clients: ['slack'],
  },
  {
    why: 'These servers take the mail, although Go gives up on them.',
    servers: [
      'SMTP: replies without text',
      'SMTP: offers AUTH without a method, and needs no login',
      'SMTP: prompts for the login with other words',
    ],
    verdict: 'delivered',
  },
];
