/**
 * Makes a connection of nodemailer as tolerant as the SMTP client of Go. nodemailer has no options for this, so two of
 * its private members are replaced. The table in `tests/e2e/servers` fails if an update changes them.
 */
import type SMTPConnection from 'nodemailer/lib/smtp-connection';

interface Internals {
  _onData: (chunk: Buffer) => void;
  _supportedExtensions: string[];
}

const LINE_LENGTH_MAX = 4096;

/**
 * A greeting of several lines may contain lines without a code. nodemailer would take each for a reply, and confuse
 * all replies from then on. So it gets only the last line. Call this before `connect`.
 */
export function skipBanner(connection: SMTPConnection): void {
  const internals = connection as unknown as Internals;
  const onData = internals['_onData'].bind(connection);
  let text = '';
  internals['_onData'] = (chunk) => {
    text += chunk.toString('latin1');
    const start = text.search(/^\d{3}(?: [^\n]*|\r)?\n/m);
    if (start < 0) {
      text = text.slice(text.lastIndexOf('\n') + 1).slice(0, LINE_LENGTH_MAX);
      return;
    }
    internals['_onData'] = onData;
    onData(Buffer.from(text.slice(start), 'latin1'));
  };
}

/** Some servers offer pipelining although a firewall in front of them refuses it. Call this after `connect`. */
export function avoidPipelining(connection: SMTPConnection): void {
  const internals = connection as unknown as Internals;
  internals['_supportedExtensions'] = internals['_supportedExtensions'].filter(
    (name) => name !== 'PIPELINING',
  );
}
