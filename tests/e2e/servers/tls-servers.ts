/** Servers with odd certificates or odd TLS. Each is tried with HTTPS and with STARTTLS. */
import { generateKeyPairSync, getDiffieHellman, randomBytes } from 'node:crypto';
import type { TlsOptions } from 'node:tls';
import {
  authority,
  commonName,
  curveKeys,
  der,
  dns,
  extension,
  identifier,
  ip,
  issue,
} from './certificates.ts';
import { keyUsage, localNames, mayIssue, names, onlyIssuesFor, purposes } from './certificates.ts';
import { rsaKeys, sequence, type Certificate, type Shape } from './certificates.ts';
import type { OddServer } from './odd-server.ts';
import { withoutSecureRenegotiation } from './old-tls.ts';

export const root: Certificate = authority();
/** The programs get these in `SSL_CERT_FILE` and `SSL_CERT_DIR`. */
export const rootInFile: Certificate = authority();
export const rootInFolder: Certificate = authority();

const [rsa, shortRsa] = [rsaKeys(2048), rsaKeys(1024)];
const issuing = authority(root);
const rsaRoot = authority(undefined, { keys: rsa });
const [leaf, rsaLeaf] = [issue(root), issue(root, { keys: rsa })];
const PAST = ['20000101000000Z', '20010101000000Z'] as const;
const [SERVER, CLIENT, ANY] = ['2b06010505070301', '2b06010505070302', '551d2500'];
const ONLY_TLS10: TlsOptions = { minVersion: 'TLSv1', maxVersion: 'TLSv1' };

export const presenting = (...chain: readonly Certificate[]): TlsOptions => ({
  cert: chain.map(({ pem }) => pem).join(''),
  key: chain[0]?.keyPem ?? '',
});

type Row = Omit<OddServer, 'name'> & { readonly tls?: TlsOptions };

/** The server sends `chain`, and the client trusts `trusted`. */
const row = (chain: readonly Certificate[], trusted = [root], tlsConfig = {}, tls: TlsOptions = {}): Row => ({
  tls: { ...presenting(...chain), ...tls },
  tlsConfig: { ca: trusted.map(({ pem }) => pem).join(''), ...tlsConfig },
});
const withLeaf = (shape: Shape, tlsConfig = {}): Row => row([issue(root, shape)], [root], tlsConfig);
const withExtensions = (...more: readonly Buffer[]): Row => withLeaf({ extensions: [localNames, ...more] });
const named = (name: string, server_name: string): Row =>
  withLeaf({ extensions: [names(dns(name))] }, { server_name });
const speaking = (tls: TlsOptions, tlsConfig = {}, own = leaf): Row => row([own], [root], tlsConfig, tls);
const pinned = (own: Certificate): Row => row([own], [own]);
function withIssuer(shape: Shape, leafShape: Shape = {}): Row {
  const issuer = authority(root, shape);
  return row([issue(issuer, leafShape), issuer]);
}
function withRoot(shape: Shape): Row {
  const own = authority(undefined, shape);
  return row([issue(own)], [own]);
}
function askingFor(client: Certificate | undefined, tls: TlsOptions = {}): Row {
  const given = client === undefined ? {} : { cert: client.pem, key: client.keyPem };
  return speaking({ requestCert: true, rejectUnauthorized: true, ca: root.pem, ...tls }, given);
}
/** OpenSSL needs its lowest security level for TLS 1.0, where it also accepts weak certificates. */
const overTls10 = ({ tls, tlsConfig }: Row): Row => ({
  tls: { ...tls, ...ONLY_TLS10 },
  tlsConfig: { ...tlsConfig, min_version: 'TLS10' },
});

function dhParameters(): string {
  const prime = der(0x02, Buffer.of(0), getDiffieHellman('modp2').getPrime());
  const text = sequence(prime, der(0x02, Buffer.of(2))).toString('base64');
  return `-----BEGIN DH PARAMETERS-----\n${text.replace(/.{1,64}/g, '$&\n')}-----END DH PARAMETERS-----\n`;
}

const twinOf = (
  { name, keys }: Certificate,
  issuer: Certificate | undefined,
  shape: Shape = {},
): Certificate => authority(issuer, { name, keys, ...shape });
const shallow = authority(root, { extensions: [mayIssue(0)] });
const tooDeep = authority(shallow);
const expiredIssuing = authority(root, { dates: PAST });
const ed448Root = authority(undefined, { keys: generateKeyPairSync('ed448') });
const belowEd448 = authority(ed448Root);
const otherRoot = authority();
const policy = (id: string): Buffer => extension('551d20', sequence(sequence(identifier(id))));
const needsPolicy = [
  mayIssue(),
  policy('2a0301'),
  extension('551d24', sequence(der(0x80, Buffer.of(0))), true),
];
const onlyCommonName: Shape = { name: commonName('localhost'), extensions: [keyUsage(0x80)] };
const BROKEN_PEM = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';

const trust: Readonly<Record<string, Row>> = {
  'an ordinary certificate': row([leaf]),
  'ca_file holds only the issuing CA': row([issue(issuing)], [issuing]),
  'ca_file holds only the issuing CA, and the server sends its root': row(
    [issue(issuing), issuing, root],
    [issuing],
  ),
  'ca_file holds only the certificate of the server': pinned(leaf),
  'ca_file holds the intermediate that the server omits': row([issue(issuing)], [root, issuing]),
  'ca_file begins with a damaged certificate': row([leaf], [], { ca: BROKEN_PEM + root.pem }),
  'ca_file has comments, a key and CRLF': row([leaf], [], {
    ca: `# Ours\n${leaf.keyPem}${root.pem}`.replaceAll('\n', '\r\n'),
  }),
  'ca_file holds the expired root before the renewed one': row(
    [leaf],
    [twinOf(root, undefined, { dates: PAST }), root],
  ),
  'the CA is in SSL_CERT_FILE': { tls: presenting(issue(rootInFile)) },
  'the CA is in SSL_CERT_DIR': { tls: presenting(issue(rootInFolder)) },
  'the CA is in SSL_CERT_FILE, and tls_config has other settings': {
    tls: presenting(issue(rootInFile)),
    tlsConfig: { server_name: 'localhost' },
  },
  'a self-signed certificate in ca_file': pinned(issue(undefined)),
  'a self-signed certificate in ca_file that may not sign certificates': pinned(
    issue(undefined, { extensions: [localNames, keyUsage(0xa0)] }),
  ),
  'the chain is in the wrong order and has a stranger in it': row([issue(issuing), root, otherRoot, issuing]),
  'the chain ends with an expired cross-signature': row([leaf, twinOf(root, otherRoot, { dates: PAST })]),
  'the chain ends with a cross-signature with SHA-1': row([leaf, twinOf(root, otherRoot, { hash: 'sha1' })]),
  'the chain has the expired intermediate before the renewed one': row([
    issue(issuing),
    twinOf(issuing, root, { dates: PAST }),
    issuing,
  ]),
  'the chain has an untrusted twin before the intermediate': row([
    issue(issuing),
    twinOf(issuing, otherRoot),
    issuing,
  ]),
  'the root has signed itself with SHA-1': withRoot({ hash: 'sha1' }),
  'the root has version 1': withRoot({ extensions: [] }),
  'the root has an RSA key of 1024 bits': withRoot({ keys: shortRsa }),
  'the root signs with SHA-512': row([issue(rsaRoot, { hash: 'sha512' })], [rsaRoot]),
  'the root signs with RSA-PSS': row([issue(rsaRoot, { hash: 'pss' })], [rsaRoot]),
  'the root has an Ed25519 key': withRoot({ keys: generateKeyPairSync('ed25519') }),
  'the server has an RSA key of 1024 bits': withLeaf({ keys: shortRsa }),
  'the server has a key on P-521': withLeaf({ keys: curveKeys('P-521') }),
  'the serial number is zero': withLeaf({ serial: Buffer.of(0) }),
  'the extended key usage is "any"': withExtensions(purposes(ANY)),
  'the key usage allows only signing certificates': withExtensions(keyUsage(0x04)),
  'the issuer is limited to the name of the server': withIssuer({
    extensions: [mayIssue(), onlyIssuesFor(dns('localhost'))],
  }),
  'the issuer requires a policy that the server has': withIssuer(
    { extensions: needsPolicy },
    { extensions: [localNames, policy('2a0301')] },
  ),
  'the extensions of a public CA': withExtensions(
    keyUsage(0x80),
    purposes(SERVER, CLIENT),
    extension('551d13', sequence(), true),
    policy('67810c010201'),
    extension('2b06010401d679020402', der(0x04, randomBytes(300))),
  ),
  'a private extension that is not DER': withExtensions(extension('2a0305', Buffer.from('plain text'))),
  'an empty subject and critical names': withLeaf({
    name: sequence(),
    extensions: [extension('551d11', sequence(ip(127, 0, 0, 1)), true)],
  }),
  'a wildcard': named('*.corp.test', 'hook.corp.test'),
  'a wildcard directly below the top level': named('*.corp', 'hook.corp'),
  'a name with capitals and an underscore': named('My_Hook.corp.test', 'my_hook.corp.test'),
  'server_name ends with a dot': named('hook.corp.test', 'hook.corp.test.'),
  'server_name is another IP address': withLeaf(
    { extensions: [names(ip(10, 1, 2, 3))] },
    { server_name: '10.1.2.3' },
  ),
  'insecure_skip_verify with an expired certificate of version 1': {
    tls: presenting(issue(undefined, { keys: shortRsa, dates: PAST, extensions: [] })),
    tlsConfig: { insecure_skip_verify: true },
  },
};

const refused: Readonly<Record<string, Row>> = {
  'an unknown CA': row([issue(otherRoot), otherRoot]),
  'an unknown CA without ca_file': { tls: presenting(leaf, root) },
  'the CA is in SSL_CERT_FILE, but ca_file names another': row([issue(rootInFile)]),
  'a forged signature': row([issue({ ...otherRoot, name: root.name })]),
  'a missing intermediate': row([issue(issuing)]),
  'a sibling of the CA in ca_file': row([leaf, root], [issuing]),
  'an expired certificate': withLeaf({ dates: PAST }),
  'an expired certificate in ca_file': pinned(issue(root, { dates: PAST })),
  'a certificate that is not valid yet': withLeaf({ dates: ['99980101000000Z', '99990101000000Z'] }),
  'an expired intermediate': withIssuer({ dates: PAST }),
  'an expired issuing CA in ca_file': row([issue(expiredIssuing)], [expiredIssuing]),
  'an expired root': withRoot({ dates: PAST }),
  'another name': named('other.test', 'hook.test'),
  'the name only in the common name': { ...withLeaf(onlyCommonName), host: 'localhost' },
  'the name in the common name, beside an IP address': withLeaf(
    { ...onlyCommonName, extensions: [names(ip(127, 0, 0, 1))] },
    { server_name: 'localhost' },
  ),
  'the IP address as a DNS name': withLeaf({ extensions: [names(dns('127.0.0.1'))] }),
  'a wildcard for a part of a label': named('ho*.corp.test', 'hook.corp.test'),
  'a wildcard for two labels': named('*.corp.test', 'a.hook.corp.test'),
  'a name that ends with a dot': named('hook.corp.test.', 'hook.corp.test'),
  'a second name that is not ASCII': withLeaf({ extensions: [names(ip(127, 0, 0, 1), dns('büro.test'))] }),
  'a second IP address of five bytes': withLeaf({ extensions: [names(ip(127, 0, 0, 1), ip(1, 2, 3, 4, 5))] }),
  'an underscore in a PrintableString': withLeaf({ name: commonName('my_hook', 0x13) }),
  'a signature with SHA-1': speaking({ maxVersion: 'TLSv1.2' }, {}, issue(root, { hash: 'sha1' })),
  'an intermediate with SHA-224': withIssuer({ hash: 'sha224' }),
  'a signature with SHA-1, over TLS 1.0': overTls10(withLeaf({ hash: 'sha1' })),
  'a signature with MD5, over TLS 1.0': overTls10(row([issue(rsaRoot, { hash: 'md5' })], [rsaRoot])),
  'an intermediate with SHA-1, over TLS 1.0': overTls10(withIssuer({ hash: 'sha1' })),
  'an intermediate with SHA-1 behind a forged twin, over TLS 1.0': overTls10(
    row([
      issue(issuing),
      twinOf(issuing, { ...otherRoot, name: root.name }, { dates: PAST }),
      twinOf(issuing, root, { hash: 'sha1' }),
    ]),
  ),
  'an issuer with an RSA key of 768 bits, over TLS 1.0': overTls10(withIssuer({ keys: rsaKeys(768) })),
  'an issuer with a key on a Brainpool curve': withIssuer({ keys: curveKeys('brainpoolP256r1') }),
  'a root with an Ed448 key': row([issue(belowEd448), belowEd448], [ed448Root]),
  'a negative serial number': withLeaf({ serial: Buffer.of(0x80, 1) }),
  'an extension that occurs twice': withExtensions(
    extension('2a0304', der(0x05)),
    extension('2a0304', der(0x05)),
  ),
  'an unknown critical extension': withExtensions(extension('2a0304', der(0x05), true)),
  'a critical Netscape certificate type': withExtensions(
    extension('6086480186f8420101', der(0x03, Buffer.of(6, 0x40)), true),
  ),
  'a critical key identifier': withExtensions(extension('551d0e', der(0x04, randomBytes(20)), true)),
  'a certificate only for clients': withExtensions(purposes(CLIENT)),
  'a certificate only for server gated cryptography': withExtensions(purposes('6086480186f8420401')),
  'an issuer only for clients': withIssuer(
    { extensions: [mayIssue(), purposes(CLIENT)] },
    { extensions: [localNames, purposes(SERVER)] },
  ),
  'a root only for clients': withRoot({ extensions: [mayIssue(), purposes(CLIENT)] }),
  'an issuer that is no CA': withIssuer({ extensions: [localNames] }),
  'an issuer that is no CA, in ca_file': row([issue(leaf)], [leaf]),
  'an issuer that may not sign certificates': withIssuer({ extensions: [mayIssue(), keyUsage(0x80)] }),
  'a root without basic constraints': withRoot({ extensions: [keyUsage(0x04)] }),
  'a chain that is longer than its CA allows': row([issue(tooDeep), tooDeep, shallow]),
  'a chain that is longer than the issuing CA in ca_file allows': row([issue(tooDeep), tooDeep], [shallow]),
  'an issuer that is limited to other names': withIssuer({
    extensions: [mayIssue(), onlyIssuesFor(dns('other.test'))],
  }),
  'an issuer with a critical limit on subjects': withIssuer(
    { extensions: [mayIssue(), onlyIssuesFor(der(0xa4, commonName('hook')))] },
    { name: commonName('hook') },
  ),
  'an issuer that requires a policy that the server lacks': withIssuer(
    { extensions: needsPolicy },
    { extensions: [localNames, policy('2a0302')] },
  ),
};

const protocols: Readonly<Record<string, Omit<OddServer, 'name'>>> = {
  'only TLS 1.0, with min_version TLS10': overTls10(row([leaf])),
  'only TLS 1.0 and an RSA key, with min_version TLS10': overTls10(row([rsaLeaf])),
  'only TLS 1.1, with min_version TLS11': speaking(
    { minVersion: 'TLSv1.1', maxVersion: 'TLSv1.1' },
    { min_version: 'TLS11' },
  ),
  'only TLS 1.0, without min_version': speaking(ONLY_TLS10),
  'only TLS 1.2, with min_version TLS13': speaking({ maxVersion: 'TLSv1.2' }, { min_version: 'TLS13' }),
  'only TLS 1.3, with max_version TLS12': speaking({ minVersion: 'TLSv1.3' }, { max_version: 'TLS12' }),
  'prefers DH of 1024 bits, and offers ECDHE': speaking(
    {
      maxVersion: 'TLSv1.2',
      ciphers: 'DHE-RSA-AES128-GCM-SHA256:ECDHE-RSA-AES128-GCM-SHA256:@SECLEVEL=0',
      dhparam: dhParameters(),
      honorCipherOrder: true,
    },
    {},
    rsaLeaf,
  ),
  'only CBC with SHA-1': speaking({ maxVersion: 'TLSv1.2', ciphers: 'ECDHE-ECDSA-AES128-SHA' }),
  'only RSA key exchange': speaking({ maxVersion: 'TLSv1.2', ciphers: 'AES128-GCM-SHA256' }, {}, rsaLeaf),
  'only anonymous ciphers, with min_version TLS10': speaking(
    { ...ONLY_TLS10, ciphers: 'aNULL:@SECLEVEL=0' },
    { min_version: 'TLS10' },
  ),
  'only key exchange on P-384': speaking({ ecdhCurve: 'P-384' }),
  'only handshake signatures with SHA-1': speaking(
    { maxVersion: 'TLSv1.2', sigalgs: 'RSA+SHA1' },
    {},
    rsaLeaf,
  ),
  'no secure renegotiation': { ...row([leaf]), tls: (socket) => withoutSecureRenegotiation(socket, leaf) },
  'refuses an IP address as server name': speaking(
    { SNICallback: (_, done) => done(new Error('unknown name')) },
    { server_name: '127.0.0.1' },
  ),
  'requires a client certificate': askingFor(issue(root)),
  'requires a client certificate, and gets none': askingFor(undefined),
  'asks for a client certificate, and does without': askingFor(undefined, { rejectUnauthorized: false }),
  'accepts a client certificate with SHA-1': askingFor(issue(root, { hash: 'sha1' }), {
    rejectUnauthorized: false,
  }),
  'accepts a client certificate of 1024 bits': askingFor(issue(root, { keys: shortRsa })),
};

const rows = (
  prefix: string,
  table: Readonly<Record<string, Omit<OddServer, 'name'>>>,
): readonly OddServer[] =>
  Object.entries(table).map(([name, rest]) => ({ name: `${prefix}: ${name}`, ...rest }));

export const tlsServers: readonly OddServer[] = [
  ...rows('certificate', trust),
  ...rows('bad certificate', refused),
  ...rows('TLS', protocols),
];
