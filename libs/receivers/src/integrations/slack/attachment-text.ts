import type { Message } from '../../define-integration.ts';
import { codePoints, textWithin } from '../../message-size.ts';

/** Slack accepts a longer text in an attachment, but drops its end, where the notice is. */
const TEXT_CODE_POINTS_MAX = 8000;

export const attachmentText = (message: Message, text: string): string =>
  textWithin(message, codePoints(TEXT_CODE_POINTS_MAX), text);
