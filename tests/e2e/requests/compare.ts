/** Two requests or mails as their receivers see them, and where Debian's old Alertmanager is known to differ. */
import { isKnown, type Difference } from './known-differences.ts';
import type { Sent, SentMail, SentRequest } from './recorder.ts';
import type { Pair } from './run.ts';

/** One line for each difference that is not a known one. */
export function differences({ case: { integration, isFailing }, theirs, ours }: Pair): readonly string[] {
  if (isFailing === true) {
    const [their, our] = [theirs.length > 1, ours.length > 1];
    return their === our
      ? []
      : [`${our ? 'tried again' : 'given up'}, theirs ${their ? 'tried again' : 'given up'}`];
  }
  const count = ours.length === theirs.length ? [] : [`${ours.length} requests, theirs ${theirs.length}`];
  const pairs = theirs.slice(0, ours.length).map((their, index) => [their, ours[index]] as const);
  return [
    ...count,
    ...pairs.flatMap(([their, our], index) =>
      our === undefined
        ? []
        : compare('', seen(their), seen(our))
            .filter((each) => !isKnown({ ...each, integration }))
            .map((each) => `#${index}${lineOf(each)}`),
    ),
  ];
}

const seen = (sent: Sent): unknown => ('raw' in sent ? seenMail(sent) : seenRequest(sent));

const OWN_HEADERS =
  /^(?:user-agent|accept-encoding|content-length|idempotency-key|tocsin-receiver-headers|traceparent|connection):/;
const SIGNING = /^(?:x-amz-date|amz-sdk|authorization: aws4)/i;

function seenRequest({ method, url, headers, body }: SentRequest): unknown {
  const [path, query = ''] = url.split('?');
  return {
    method,
    // The SDK of old adds a slash, and the character set.
    path: path?.replace(/\/$/, ''),
    query: Object.fromEntries(new URLSearchParams(query)),
    headers: headers
      // Go keeps the content type of a redirected request, even without a body.
      .filter((header) => method !== 'GET' || !header.startsWith('content-type:'))
      .filter((header) => !OWN_HEADERS.test(header) && !SIGNING.test(header))
      .map((header) => header.replace(/(?<=urlencoded); charset=utf-8$/, '')),
    body: seenBody(body),
  };
}

function seenBody(body: string): unknown {
  if (/^(?:Action|grant_type)=/.test(body) || body.includes('&grant_type=')) return seenForm(body);
  if (!/^\s*[{[]/.test(body)) return body;
  const value = JSON.parse(body) as Record<string, unknown>;
  // Since 0.33 and 0.34.
  delete value['notification_reason'];
  delete value['routeLabels'];
  return value;
}

/** With the attributes of a message to SNS, which refuses empty ones, by name. */
function seenForm(body: string): unknown {
  const form = new Map([...new URLSearchParams(body)].filter(([, value]) => value !== ''));
  const fields = [...form].flatMap(([name, value]) => {
    const [, attribute, part] = /^(MessageAttributes\.entry\.\d+)\.(.*)$/.exec(name) ?? [];
    if (attribute === undefined) return [[name, value] as const];
    return part === 'Value.StringValue' ? [[form.get(`${attribute}.Name`) ?? '', value] as const] : [];
  });
  return Object.fromEntries(fields);
}

function seenMail({ session, from, to, raw }: SentMail): unknown {
  const { headers, body } = partOf(raw);
  const boundary = /boundary="?([^;\s"]+)/.exec(headers['content-type']?.[0] ?? '')?.[1] ?? '';
  const parts = body
    .split(`--${boundary}`)
    .slice(1, -1)
    .map((part) => partOf(part.replace(/^\r\n/, '').replace(/\r\n$/, '')));
  const read = parts.map((part) => ({ headers: part.headers, text: seenText(decodeQuoted(part.body)) }));
  // An empty one beside another would be shown instead of it.
  const shown = read.filter(({ text }) => text !== '');
  const { date, 'content-type': type, 'message-id': id, ...rest } = headers;
  return {
    session,
    from,
    to,
    // Ours hold no line breaks, with which templates could begin other headers.
    headers: Object.fromEntries(
      Object.entries(rest).map(([name, lines]) => [
        name,
        lines.map((line) => line.replace(/[\r\n]+/g, ' ').trim()),
      ]),
    ),
    date: /^\w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d [+-]\d{4}$/.test(date?.join() ?? ''),
    id: /^<[\w.]+@[\w.-]+>$/.test(id?.join() ?? '') ? 'made' : id,
    type: type?.map((each) => each.replace(boundary, '').replace(/;\s+/, '; ')),
    parts: shown.length === 0 ? read.slice(-1) : shown,
  };
}

function partOf(text: string): {
  readonly headers: Readonly<Record<string, readonly string[]>>;
  readonly body: string;
} {
  const end = text.indexOf('\r\n\r\n');
  const headers: Record<string, string[]> = {};
  for (const line of text
    .slice(0, end)
    .replace(/\r\n[ \t]+/g, ' ')
    .split('\r\n')) {
    const colon = line.indexOf(':');
    (headers[line.slice(0, colon).toLowerCase()] ??= []).push(decodeWords(line.slice(colon + 1).trim()));
  }
  return { headers, body: text.slice(end + 4) };
}

/** The text and the links of the default e-mail, whose layout has changed in 0.28. */
function seenText(text: string): unknown {
  if (!/^\s*<!DOCTYPE/.test(text)) return text;
  const words = text
    .replace(/<(style|head)[\s\S]*?<\/\1>/g, '')
    .replace(/<[^>]*>/g, ' ')
    .replace(/\s+/g, ' ');
  return { words, links: [...text.matchAll(/href="([^"]*)"/g)].map(([, link]) => link) };
}

const decodeWords = (text: string): string =>
  text
    .replace(/\?= +=\?/g, '?==?')
    .replace(/(?:=\?utf-8\?q\?.*?\?=)+/gi, (words) =>
      decodeQuoted(words.replace(/=\?utf-8\?q\?(.*?)\?=/gi, '$1').replaceAll('_', ' ')),
    );

const decodeQuoted = (text: string): string =>
  Buffer.from(
    Buffer.from(text.replace(/=\r\n/g, ''))
      .toString('latin1')
      .replace(/=([0-9A-F]{2})/gi, (_, hex: string) => String.fromCharCode(parseInt(hex, 16))),
    'latin1',
  ).toString('utf8');

type Leaf = Omit<Difference, 'integration'>;

/** Where two values differ, by path. */
function compare(path: string, theirs: unknown, ours: unknown): readonly Leaf[] {
  if (isObject(theirs) && isObject(ours)) {
    const keys = new Set([...Object.keys(theirs), ...Object.keys(ours)]);
    return [...keys].flatMap((key) =>
      compare(`${path}.${key}`, Reflect.get(theirs, key), Reflect.get(ours, key)),
    );
  }
  return JSON.stringify(theirs) === JSON.stringify(ours) ? [] : [{ path, theirs, ours }];
}

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

function lineOf({ path, theirs, ours }: Leaf): string {
  const [their, our] = [JSON.stringify(theirs), JSON.stringify(ours)];
  return `${path}: ${excerpt(our, their)}, theirs ${excerpt(their, our)}`;
}

/** From shortly before they part. */
function excerpt(text: string | undefined, other: string | undefined): string {
  if (text === undefined || other === undefined) return text?.slice(0, 200) ?? 'nothing';
  let same = 0;
  while (same < text.length && text[same] === other[same]) same++;
  const from = Math.max(0, same - 30);
  return `${from > 0 ? '…' : ''}${text.slice(from, same + 120)}${text.length > same + 120 ? '…' : ''}`;
}
