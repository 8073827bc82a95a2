/** Finds the tokens of the links with which people acknowledge a message. */

/** Emails break long lines anywhere, with `=` at the end of the line. */
const SIGNATURE_IN_MESSAGE = /a(?:=\r\n)?c(?:=\r\n)?k(?:=\r\n)?1(?:(?:=\r\n)?[0-9a-f]){32}/g;

/** Makes the links in a message, an error or a trace useless, because people who may only view can read those. */
export const maskAckTokens = (message: string): string => message.replace(SIGNATURE_IN_MESSAGE, '<secret>');
