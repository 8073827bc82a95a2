/** Common parts of all messages to Microsoft Teams. */
import { parseHttpUrl, textOf, type HttpAnswer } from '@tocsin/http-client';
import type { WallMs } from '@tocsin/kernel';
import type { Message } from '../../define-integration.ts';
import { deliveryOf } from '../../delivery.ts';
import type { GoJson, JsonText } from '../../go-json.ts';
import type { Delivery } from '../../integration.ts';
import { truncateCodePoints } from '../../truncate.ts';
import { bytes, jsonWithin } from '../../message-size.ts';

/** Teams rejects messages above 28 KB, including what it adds itself. */
const MESSAGE_BYTES_MAX = 27_000;
const TITLE_CODE_POINTS_MAX = 1024;

/** Builds a message, and cuts its text to the limit of Teams. */
export const teamsMessage = (
  message: Message,
  text: string,
  build: (text: string, imagesMax: number) => GoJson,
): JsonText => jsonWithin(message, bytes(MESSAGE_BYTES_MAX), text, build);

export const teamsTitle = (title: string): string => truncateCodePoints(title, TITLE_CODE_POINTS_MAX);

/**
 * Connectors always answer with 200 and report errors in the body, for example "Webhook message delivery failed with
 * error: Microsoft Teams endpoint returned HTTP error 429".
 */
export function teamsDelivery(answer: HttpAnswer, url: string, now: WallMs): Delivery {
  const isConnector = /(?:^|\.)webhook\.office\.com(?::\d+)?$/.test(parseHttpUrl(url).host);
  const text = isConnector ? textOf(answer) : '';
  const isRefused = answer.status === 200 && !['', '1'].includes(text);
  if (!isRefused) return deliveryOf(answer, now);
  const status = Number(/HTTP error (\d{3})/.exec(text)?.[1] ?? 400);
  return deliveryOf({ ...answer, status }, now);
}
