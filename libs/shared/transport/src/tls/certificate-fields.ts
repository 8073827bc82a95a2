/** Reads the fields of a certificate (RFC 5280) that Node.js does not show. OpenSSL has parsed it before. */
import type { X509Certificate } from 'node:crypto';

/** An element of DER. */
export interface Element {
  readonly tag: number;
  readonly body: Buffer;
}

export interface CertificateFields {
  readonly hasNegativeSerial: boolean;
  /** Object identifiers are written as their bytes in hexadecimal. */
  readonly signatureAlgorithm: string;
  /** The parameters of the algorithm in hexadecimal. */
  readonly signatureParameters: string;
  /** The values in the subject and in the issuer. */
  readonly nameValues: readonly Element[];
  readonly extensions: readonly Extension[];
}

interface Extension {
  readonly id: string;
  readonly isCritical: boolean;
  readonly value: Element | undefined;
}

/** Throws RangeError if the element does not consist of elements. */
export function partsOf(element: Pick<Element, 'body'> | undefined): readonly Element[] {
  const parts: Element[] = [];
  for (let rest = element?.body ?? Buffer.alloc(0); rest.length > 0;) {
    const first = rest.readUInt8(1);
    const start = first < 128 ? 2 : first - 126;
    const end = start + (first < 128 ? first : rest.readUIntBE(2, first - 128));
    if (end > rest.length) throw new RangeError('an element is longer than its container');
    parts.push({ tag: rest.readUInt8(0), body: rest.subarray(start, end) });
    rest = rest.subarray(end);
  }
  return parts;
}

export const hexOf = (element: Element | undefined): string => element?.body.toString('hex') ?? '';

const [VERSION_TAG, EXTENSIONS_TAG] = [0xa0, 0xa3];

/** Throws RangeError if the certificate is not encoded as DER. */
export function fieldsOf({ raw }: X509Certificate): CertificateFields {
  const [signed] = partsOf(partsOf({ body: raw })[0]);
  const fields = partsOf(signed).filter(({ tag }) => tag !== VERSION_TAG);
  const [serial, algorithm, issuer, , subject] = fields;
  const [algorithmId, parameters] = partsOf(algorithm);
  const [extensions] = partsOf(fields.find(({ tag }) => tag === EXTENSIONS_TAG));
  return {
    hasNegativeSerial: (serial?.body[0] ?? 0) >= 128,
    signatureAlgorithm: hexOf(algorithmId),
    signatureParameters: hexOf(parameters),
    nameValues: [issuer, subject]
      .flatMap(partsOf)
      .flatMap(partsOf)
      .flatMap((pair) => partsOf(pair).slice(1)),
    extensions: partsOf(extensions)
      .map(partsOf)
      .map((parts) => ({
        id: hexOf(parts[0]),
        isCritical: parts.length === 3 && hexOf(parts[1]) !== '00',
        // The values of private extensions need not be DER, so they are only read on demand.
        get value() {
          return partsOf(parts.at(-1))[0];
        },
      })),
  };
}
