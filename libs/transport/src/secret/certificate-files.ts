/**
 * @module transport/secret/certificate-files
 *
 * `--grpc.tls-config`: certificates issued by the operator's own authority, one for each service, for cases
 * where a shared secret is not enough. The authority may issue certificates for other programs, too. So each
 * certificate must contain a URI that consists of `uri_prefix` and the name of the service.
 */
import { X509Certificate } from 'node:crypto';
import { serviceNames, type ServiceName } from '@tocsin/contracts';
import { AppError, messageOf, type Logger } from '@tocsin/kernel';
import { Field, DocumentErrors, type DocNode, type ReadDocument } from '@tocsin/settings';
import { FreshFiles } from '../fresh-files.ts';
import { pem } from '../web/web-config.ts';
import { fileOf, readPems, type PemFields } from '../web/web-tls.ts';
import { serviceNameOf, type Credentials } from './certificates.ts';

/** Rejects with AppError `invalid` that names file, line and field. */
export function openCertificateFiles(options: {
  readonly path: string;
  readonly serviceName: ServiceName;
  readonly readFile: (path: string) => Promise<string>;
  readonly readDocument: ReadDocument;
  readonly logger: Logger;
}): Promise<FreshFiles<Credentials>> {
  const { path, serviceName, readFile, readDocument, logger } = options;
  const read = async (): Promise<{ value: Credentials; files: readonly string[] }> => {
    try {
      const { pems, uriPrefix } = readFields(readDocument(await readFile(path)));
      const { cert = '', key = '', ca = '' } = await readPems(pems, { configPath: path, readFile, more: {} });
      const { subjectAltName: subjectaltname = '' } = new X509Certificate(cert);
      if (serviceNameOf({ subjectaltname }, uriPrefix) !== serviceName)
        throw AppError.invalid(
          `the certificate is not for this service: expected the URI ${uriPrefix}${serviceName}, found ${subjectaltname === '' ? 'no alternative name' : subjectaltname}`,
        );
      const files = Object.values(pems).flatMap((each) =>
        each?.isFile === true ? [fileOf(each, path)] : [],
      );
      return { value: { cert, key, ca, uriPrefix }, files: [path, ...files] };
    } catch (cause) {
      throw AppError.invalid(`--grpc.tls-config: ${path}: ${messageOf(cause)}`);
    }
  };
  return FreshFiles.open({ what: 'gRPC TLS configuration', read, logger });
}

function readFields(document: DocNode): { readonly pems: PemFields; readonly uriPrefix: string } {
  const errors = new DocumentErrors();
  const root = Field.root(document, errors);
  const given = root.object(['cert', 'cert_file', 'key', 'key_file', 'ca', 'ca_file', 'uri_prefix']);
  const pems = {
    cert: pem('cert', given?.cert, given?.cert_file),
    key: pem('key', given?.key, given?.key_file),
    ca: pem('ca', given?.ca, given?.ca_file),
  };
  const uriPrefix = given?.uri_prefix?.string() ?? '';
  errors.throwIfAny();
  for (const [name, value] of Object.entries(pems))
    if (value === undefined) root.fail(`${name}_file is missing`);
  if (!/^[a-z][a-z0-9+.-]*:.*\/$/.test(uriPrefix))
    root.fail(
      `uri_prefix is missing or does not end with a slash: expected a text like spiffe://example.org/tocsin/, which one of ${serviceNames.join(', ')} follows in each certificate`,
    );
  errors.throwIfAny();
  return { pems, uriPrefix };
}
