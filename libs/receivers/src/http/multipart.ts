import { contentHash } from '../content-hash.ts';

/**
 * Encodes a form as multipart/form-data. The boundary is a hash of all fields, so no field can contain it.
 */
export function multipartForm(fields: readonly (readonly [name: string, value: string])[]): {
  readonly contentType: string;
  readonly body: string;
} {
  const boundary = contentHash(JSON.stringify(fields)).slice(0, 60);
  const parts = fields.map(
    ([name, value]) => `--${boundary}\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${value}\r\n`,
  );
  return {
    contentType: `multipart/form-data; boundary=${boundary}`,
    body: `${parts.join('')}--${boundary}--\r\n`,
  };
}
