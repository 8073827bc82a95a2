/**
 * @module cluster-adapters/gossip/tls-config
 *
 * `--cluster.tls-config`: the file that configures mutual TLS between members, as in Alertmanager
 * (tests/conformance/spec/gossip.md 2.12). Its server section has the fields of the web configuration file, and its client
 * section those of `tls_config` in Prometheus. Both are required, because each member opens and accepts
 * connections.
 */
import { isIP } from 'node:net';
import { checkServerIdentity, type ConnectionOptions } from 'node:tls';
import { AppError, tlsVersions, type Logger } from '@tocsin/kernel';
import { readYaml } from '@tocsin/runtime';
import { Field, type DocNode } from '@tocsin/settings';
import {
  FreshFiles,
  named,
  pem,
  readServerTls,
  pemFiles,
  readPems,
  readTls,
  tlsFiles,
  type WebTls,
  type PemFields,
  type ReadTls,
} from '@tocsin/transport';
import { hostOf } from './advertise.ts';

export interface GossipTls {
  readonly server: ReadTls;
  readonly client: ConnectionOptions;
}

interface GossipTlsOptions {
  readonly path: string;
  /** `--cluster.peer`. Members may have certificates for these names instead of their addresses. */
  readonly peers: readonly string[];
  readonly logger: Logger;
}

/** Rejects with AppError `invalid`, which names file, line and field. */
export function openGossipTls({ logger, path, peers }: GossipTlsOptions): Promise<FreshFiles<GossipTls>> {
  const read = async (text: string, files: string[]): Promise<GossipTls> => {
    const { server, client } = readTlsConfig(readYaml(text));
    const identity = client.options.servername === undefined ? acceptingNamesOf(peers) : {};
    files.push(...tlsFiles(server, path), ...pemFiles(client.pems, path));
    return {
      server: await readTls(server, path),
      client: await readPems(client.pems, path, { ...client.options, ...identity }),
    };
  };
  return FreshFiles.open({
    what: 'cluster TLS configuration',
    flag: '--cluster.tls-config',
    path,
    read,
    logger,
  });
}

/**
 * Gossip only carries IP addresses, and a new member is often known before DNS lists it. So a certificate for
 * any configured name is accepted from any member. The domain of an SRV name counts, but its targets do not,
 * because anyone who can forge DNS answers could choose them.
 */
function acceptingNamesOf(peers: readonly string[]): ConnectionOptions {
  const names = peers
    .map((peer) => hostOf(peer).replace(/^_[^.]+\._[^.]+\./, ''))
    .filter((host) => isIP(host) === 0);
  return {
    checkServerIdentity: (address, certificate) =>
      names.some((name) => checkServerIdentity(name, certificate) === undefined)
        ? undefined
        : checkServerIdentity(address, certificate),
  };
}

interface ClientConfig {
  readonly pems: PemFields;
  readonly options: ConnectionOptions;
}

/** Throws AppError `invalid` with all errors, one per line. */
function readTlsConfig(document: DocNode): { readonly server: WebTls; readonly client: ClientConfig } {
  const root = Field.root(document);
  const sections = root.object(['tls_server_config', 'tls_client_config']);
  const server = sections?.tls_server_config && readServerTls(sections.tls_server_config);
  const client = sections?.tls_client_config && readClient(sections.tls_client_config);
  root.errors.throwIfAny();
  if (server === undefined)
    root.fail('tls_server_config is missing: it contains the certificate and key for incoming connections');
  if (client === undefined)
    root.fail('tls_client_config is missing: it contains the certificates for outgoing connections');
  root.errors.throwIfAny();
  if (server === undefined || client === undefined) throw AppError.invalid('expected two sections');
  return { server, client };
}

function readClient(field: Field): ClientConfig | undefined {
  const given = field.object([
    'ca',
    'ca_file',
    'cert',
    'cert_file',
    'key',
    'key_file',
    'server_name',
    'insecure_skip_verify',
    'min_version',
    'max_version',
  ]);
  if (given === undefined) return undefined;
  const cert = pem('cert', given.cert, given.cert_file);
  const key = pem('key', given.key, given.key_file);
  if (cert !== undefined && key === undefined) cert.field.fail('needs key_file or key, too');
  if (key !== undefined && cert === undefined) key.field.fail('needs cert_file or cert, too');
  const servername = given.server_name?.string() ?? '';
  return {
    pems: { cert, key, ca: pem('ca', given.ca, given.ca_file) },
    options: {
      minVersion: named(given.min_version, tlsVersions) ?? 'TLSv1.2',
      maxVersion: named(given.max_version, tlsVersions) ?? 'TLSv1.3',
      rejectUnauthorized: given.insecure_skip_verify?.boolean() !== true,
      ...(servername === '' ? {} : { servername }),
    },
  };
}
