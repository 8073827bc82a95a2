/**
 * @module transport/secret/certificate-files
 *
 * `--grpc.tls-config`: certificates issued by the operator's own authority, one for each service, for cases
 * where a shared secret is not enough. The authority may issue certificates for other programs, too. So each
 * certificate must contain a URI that consists of `uri_prefix` and the name of the service.
 */
import { X509Certificate } from 'node:crypto';
import { serviceNames, type ServiceName } from '@tocsin/contracts';
import { AppError, type Logger } from '@tocsin/kernel';
import { readYaml } from '@tocsin/runtime';
import { Field, type DocNode } from '@tocsin/settings';
import { FreshFiles } from '../fresh-files.ts';
import { pem } from '../web/web-config.ts';
import { pemFiles, readPems, type PemFields } from '../web/web-tls.ts';
import { serviceNameOf, type Credentials } from './certificates.ts';

/** Rejects with AppError `invalid` that names file, line and field. */
export function openCertificateFiles(
  path: string,
  serviceName: ServiceName,
  logger: Logger,
): Promise<FreshFiles<Credentials>> {
  const read = async (text: string, files: string[]): Promise<Credentials> => {
    const { pems, uriPrefix } = readFields(readYaml(text));
    const { cert = '', key = '', ca = '' } = await readPems(pems, path, {});
    const { subjectAltName: subjectaltname = '' } = new X509Certificate(cert);
    if (serviceNameOf({ subjectaltname }, uriPrefix) !== serviceName)
      throw AppError.invalid(
        `the certificate is not for this service: expected the URI ${uriPrefix}${serviceName}, found ${subjectaltname === '' ? 'no alternative name' : subjectaltname}`,
      );
    files.push(...pemFiles(pems, path));
    return { cert, key, ca, uriPrefix };
  };
  return FreshFiles.open({ what: 'gRPC TLS configuration', flag: '--grpc.tls-config', path, read, logger });
}

function readFields(document: DocNode): { readonly pems: PemFields; readonly uriPrefix: string } {
  const root = Field.root(document);
  const given = root.object(['cert', 'cert_file', 'key', 'key_file', 'ca', 'ca_file', 'uri_prefix']);
  const pems = {
    cert: pem('cert', given?.cert, given?.cert_file),
    key: pem('key', given?.key, given?.key_file),
    ca: pem('ca', given?.ca, given?.ca_file),
  };
  const uriPrefix = given?.uri_prefix?.string() ?? '';
  root.errors.throwIfAny();
  for (const [name, value] of Object.entries(pems))
    if (value === undefined) root.fail(`${name}_file is missing`);
  if (!/^[a-z][a-z0-9+.-]*:.*\/$/.test(uriPrefix))
    root.fail(
      `uri_prefix is missing or does not end with a slash: expected a text like spiffe://example.org/tocsin/, which one of ${serviceNames.join(', ')} follows in each certificate`,
    );
  root.errors.throwIfAny();
  return { pems, uriPrefix };
}
