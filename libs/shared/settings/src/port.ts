/**
 * The names that `net.LookupPort` of Go knows without `/etc/services`, and those that this file adds for mail
 * and HTTP on most systems.
 */
const NAMED_PORTS: ReadonlyMap<string, number> = new Map(
  Object.entries({
    domain: 53,
    ftp: 21,
    ftps: 990,
    gopher: 70,
    http: 80,
    'http-alt': 8080,
    https: 443,
    imap2: 143,
    imap3: 220,
    imaps: 993,
    pop3: 110,
    pop3s: 995,
    smtp: 25,
    smtps: 465,
    ssh: 22,
    submission: 587,
    submissions: 465,
    telnet: 23,
  }),
);

/** Returns the number of a port, which may be a name such as `smtp`. Undefined if there is no such port. */
export function portNumber(text: string): number | undefined {
  if (!/^\d{1,5}$/.test(text)) return NAMED_PORTS.get(text.toLowerCase());
  const port = Number(text);
  return port <= 65_535 ? port : undefined;
}
