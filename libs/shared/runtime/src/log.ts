/**
 * @module runtime/log
 *
 * Writes log lines to stderr in the format of Alertmanager, either logfmt (`ts=… level=info msg="Listening
 * on" address=:9093`) or JSON. This has its own formatter for three reasons: every event must fit on one
 * line, secrets must never be readable, and disabled levels must cost next to nothing.
 */
import { messageOf } from '@tocsin/kernel';
import type { LogFacts, Logger, LogLevel } from '@tocsin/kernel';

export type LogFormat = 'logfmt' | 'json';

export const logSettings = {
  logLevel: {
    type: 'enum',
    values: ['debug', 'info', 'warn', 'error'],
    flag: 'log.level',
    default: 'info',
    doc: 'Only log messages with the given severity or above.',
  },
  logFormat: {
    type: 'enum',
    values: ['logfmt', 'json'],
    flag: 'log.format',
    default: 'logfmt',
    doc: 'Output format of log messages.',
  },
} as const;

interface LogOptions {
  readonly level: LogLevel;
  readonly format: LogFormat;
  /** Receives complete lines including the newline. Default: writes to stderr. */
  readonly write?: (line: string) => void;
  readonly wall?: () => number;
}

/** Longer values are truncated, and their length is added. */
const logValueLengthMax = 8_192;

const severity: Readonly<Record<LogLevel, number>> = { debug: 0, info: 1, warn: 2, error: 3 };

export function logger({ level, format, write = writeToStderr, wall = Date.now }: LogOptions): Logger {
  const encode = format === 'json' ? jsonLine : logfmtLine;
  const make = (shared: LogFacts): Logger => {
    const at =
      (own: LogLevel) =>
      (message: string, facts: LogFacts = {}) => {
        if (severity[own] >= severity[level])
          write(encode(new Date(wall()).toISOString(), own, shared, message, facts));
      };
    return {
      debug: at('debug'),
      info: at('info'),
      warn: at('warn'),
      error: at('error'),
      with: (facts) => make({ ...shared, ...facts }),
    };
  };
  return make({});
}

/** With a security file, the log level must not turn off the audit trail. */
export const auditLogger = (values: {
  readonly securityFile: string;
  readonly logLevel: LogLevel;
  readonly logFormat: 'logfmt' | 'json';
}): Logger =>
  logger({ level: values.securityFile === '' ? values.logLevel : 'info', format: values.logFormat });

function writeToStderr(line: string): void {
  process.stderr.write(line);
}

type LineEncoder = (
  ts: string,
  level: LogLevel,
  shared: LogFacts,
  message: string,
  facts: LogFacts,
) => string;

const logfmtLine: LineEncoder = (ts, level, shared, message, facts) => {
  let line = `ts=${ts} level=${level}`;
  const append = (key: string, value: unknown): void => {
    if (value !== undefined) line += ` ${logfmtKey(key)}=${logfmtValue(textOf(key, value))}`;
  };
  for (const key of Object.keys(shared)) append(key, shared[key]);
  append('msg', message);
  for (const key of Object.keys(facts)) append(key, facts[key]);
  return `${line}\n`;
};

const jsonLine: LineEncoder = (ts, level, shared, message, facts) => {
  const line: Record<string, unknown> = { ts, level };
  const append = (key: string, value: unknown): void => {
    if (value === undefined) return;
    const isPlain = typeof value === 'boolean' || (typeof value === 'number' && Number.isFinite(value));
    line[key] = isPlain && !isSecretName(key) ? value : textOf(key, value);
  };
  for (const key of Object.keys(shared)) append(key, shared[key]);
  append('msg', message);
  for (const key of Object.keys(facts)) append(key, facts[key]);
  return `${JSON.stringify(line)}\n`;
};

/** Hides values by their name. This is only a safety net, because callers must not log secrets. */
const secretName = /passw|secret|token|authorization|api[-_]?key|credential|encrypt[-_]?key/i;
const isSecretName = (key: string): boolean => secretName.test(key);

function textOf(key: string, value: unknown): string {
  if (isSecretName(key)) return '<secret>';
  const text = maskUserInfo(plainText(value));
  return text.length <= logValueLengthMax
    ? text
    : `${text.slice(0, logValueLengthMax)}… (${text.length} characters)`;
}

function plainText(value: unknown): string {
  if (typeof value === 'string') return value;
  if (value instanceof Error) return errorText(value);
  if (value === null || typeof value !== 'object') return String(value);
  if (value instanceof Uint8Array) return `${value.length} bytes`;
  try {
    return JSON.stringify(value, (key, inner: unknown) => (isSecretName(key) ? '<secret>' : jsonable(inner)));
  } catch (thrown) {
    return `unprintable: ${messageOf(thrown)}`;
  }
}

function jsonable(value: unknown): unknown {
  if (typeof value === 'bigint') return String(value);
  if (value instanceof Map || value instanceof Set) return [...value];
  return value instanceof Error ? errorText(value) : value;
}

/** The maximum number of nested causes in one line. */
const causesMax = 5;

function errorText(error: Error): string {
  const messages: string[] = [];
  for (
    let at: unknown = error;
    at !== undefined && messages.length < causesMax;
    at = at instanceof Error ? at.cause : undefined
  ) {
    messages.push(messageOf(at));
  }
  return messages.join(': ');
}

/** Removes user name and password from URLs like `https://user:secret@host`. */
function maskUserInfo(text: string): string {
  return text.includes('@') && text.includes('://')
    ? text.replaceAll(/:\/\/[^\s/?#@]*@/g, '://<secret>@')
    : text;
}

const logfmtKey = (key: string): string =>
  /^[^\s="\p{C}]+$/u.test(key) ? key : key.replaceAll(/[\s="\p{C}]/gu, '_') || '_';
const logfmtValue = (text: string): string =>
  /^[^\s="\\\p{C}\p{Z}]*$/u.test(text)
    ? text
    : JSON.stringify(text).replaceAll(/[\u007f-\u009f\u2028\u2029]/g, escapeUnit);
const escapeUnit = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
