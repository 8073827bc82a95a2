/** Reads the XML answers of AWS query APIs. */
import { decodeUtf8 } from '@tocsin/wire';
import type { HttpAnswer } from '../answer.ts';

export const textIn = ({ body }: Pick<HttpAnswer, 'body'>, element: string): string =>
  elementOf(decodeUtf8(body), element);

/** Formats an error the way AWS tools do. */
export function awsErrorOf(body: string): string {
  const [code, message] = [elementOf(body, 'Code'), elementOf(body, 'Message')];
  if (code === '') return 'UnknownError';
  return message === '' ? code : `${code}: ${message}`;
}

const elementOf = (xml: string, name: string): string =>
  new RegExp(`<${name}>([^<]*)</${name}>`).exec(xml)?.[1] ?? '';

export const awsHost = (service: string, region: string): string =>
  `${service}.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;
