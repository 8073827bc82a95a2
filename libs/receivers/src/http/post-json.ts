/** Posts JSON, which is all that most integrations do. */
import type { HttpAnswer, OutgoingRequest } from '@tocsin/http-client';
import { goJson, type GoJson } from '../go-json.ts';

export interface Sender {
  readonly send: (request: OutgoingRequest) => Promise<HttpAnswer>;
}

type Options = Partial<Pick<OutgoingRequest, 'method' | 'headers' | 'secretHeaders' | 'answerBytesMax'>>;

/** Sends the body as it is, by default as JSON. Rejects with AppError. */
export const postText = (
  { send }: Sender,
  url: string,
  body: string,
  options: Options = {},
): Promise<HttpAnswer> =>
  send({
    method: 'POST',
    url,
    body,
    ...options,
    headers: { 'Content-Type': 'application/json', ...options.headers },
  });

/** Ends the body with a line break, as Alertmanager does. Grafana sends none. Rejects with AppError. */
export const postJson = (sender: Sender, url: string, body: GoJson, options?: Options): Promise<HttpAnswer> =>
  postText(sender, url, `${goJson(body)}\n`, options);
