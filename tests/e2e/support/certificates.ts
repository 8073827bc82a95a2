/** Creates certificates, and sends requests that use and check them. */
import { writeFileSync } from 'node:fs';
import type { IncomingHttpHeaders } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { join } from 'node:path';
import { makeCertificate as selfSigned } from '@tocsin/transport/testing';
import { HOST } from './processes.ts';

interface Certificate {
  readonly certFile: string;
  readonly keyFile: string;
  readonly cert: string;
  readonly key: string;
}

/**
 * Creates a self-signed certificate for a name and 127.0.0.1, as files `NAME.pem` and `NAME.key` in `dir`.
 */
export function makeCertificate(dir: string, name: string, subject: string = name): Certificate {
  const [certFile, keyFile] = [join(dir, `${name}.pem`), join(dir, `${name}.key`)];
  const { certificate: cert, key } = selfSigned(subject, HOST);
  writeFileSync(certFile, cert);
  writeFileSync(keyFile, key);
  return { certFile, keyFile, cert, key };
}

interface SecureAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}
export interface SecureRequest {
  readonly ca: string;
  readonly method?: string;
  readonly path?: string;
  readonly user?: string;
  readonly body?: string;
  readonly contentType?: string;
  readonly client?: Certificate;
}

/** Uses a new connection for each request. */
export function requestOverTls(port: number, asked: SecureRequest): Promise<SecureAnswer> {
  const { ca, method = 'GET', path = '/', user, body, client, contentType } = asked;
  return new Promise((settle, fail) => {
    const request = httpsRequest(
      {
        host: HOST,
        servername: 'localhost',
        port,
        path,
        method,
        ca,
        agent: false,
        headers: contentType === undefined ? {} : { 'Content-Type': contentType },
        ...(user === undefined ? {} : { auth: user }),
        ...(client === undefined ? {} : { cert: client.cert, key: client.key }),
      },
      (response) => {
        let got = '';
        response.on('data', (chunk: Buffer) => (got += chunk.toString()));
        response.on('end', () =>
          settle({ status: response.statusCode ?? 0, headers: response.headers, body: got }),
        );
        response.on('error', fail);
      },
    );
    request.on('error', fail);
    request.end(body);
  });
}
