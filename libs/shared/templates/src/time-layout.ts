/** Formats times with Go layouts, which show the reference time `Mon Jan 2 15:04:05 MST 2006`. */
import type { Civil } from '@tocsin/model';

export const MONTHS: readonly string[] = [
  'January',
  'February',
  'March',
  'April',
  'May',
  'June',
  'July',
  'August',
  'September',
  'October',
  'November',
  'December',
];
export const WEEKDAYS: readonly string[] = [
  'Sunday',
  'Monday',
  'Tuesday',
  'Wednesday',
  'Thursday',
  'Friday',
  'Saturday',
];

export type Piece = { readonly element: string } | { readonly literal: string };

// Where one element is the beginning of another, the longer one comes first.
const ELEMENTS: readonly string[] = [
  'January',
  'Jan',
  'Monday',
  'Mon',
  'MST',
  '2006',
  '-07:00:00',
  '-070000',
  '-07:00',
  '-0700',
  '-07',
  'Z07:00:00',
  'Z070000',
  'Z07:00',
  'Z0700',
  'Z07',
  '002',
  '01',
  '02',
  '03',
  '04',
  '05',
  '06',
  '15',
  '__2',
  '_2',
  'PM',
  'pm',
  '1',
  '2',
  '3',
  '4',
  '5',
];

const BEGINNINGS = 'JMZPp-_012345.,';
const FRACTION = /^[.,](?:0+|9+)(?![0-9])/;

/** Splits a layout into its elements, from left to right. */
export function piecesOf(layout: string): readonly Piece[] {
  const pieces: Piece[] = [];
  let literal = '';
  for (let at = 0; at < layout.length;) {
    const element = elementAt(layout, at);
    if (element === undefined) {
      literal += layout[at];
      at++;
      continue;
    }
    if (literal !== '') pieces.push({ literal });
    literal = '';
    pieces.push({ element });
    at += element.length;
  }
  if (literal !== '') pieces.push({ literal });
  return pieces;
}

function elementAt(layout: string, at: number): string | undefined {
  const first = layout[at] ?? '';
  if (!BEGINNINGS.includes(first)) return undefined;
  if (first === '.' || first === ',') return FRACTION.exec(layout.slice(at, at + 40))?.[0];
  // `_2006` is an underscore and a year.
  if (first === '_' && layout.startsWith('_2006', at)) return undefined;
  // A word that only starts like a month, such as `Janet`, is not an element.
  const element = ELEMENTS.find((candidate) => layout.startsWith(candidate, at));
  if (element === 'Jan' || element === 'Mon') {
    return /^[a-z]/.test(layout.slice(at + 3)) ? undefined : element;
  }
  return element;
}

export function formatTime(civil: Civil, abbreviation: string, offset: number, layout: string): string {
  let text = '';
  for (const piece of piecesOf(layout)) {
    text += 'literal' in piece ? piece.literal : formatElement(piece.element, civil, abbreviation, offset);
  }
  return text;
}

const pad = (value: number, width: number, filler = '0'): string =>
  (value < 0 ? '-' : '') + String(Math.abs(value)).padStart(width, filler);

const hour12 = ({ hour }: Civil): number => hour % 12 || 12;

const CIVIL_FORMATS: Readonly<Record<string, (civil: Civil) => string>> = {
  January: ({ month }) => MONTHS[month - 1] ?? '',
  Jan: ({ month }) => (MONTHS[month - 1] ?? '').slice(0, 3),
  Monday: ({ weekday }) => WEEKDAYS[weekday] ?? '',
  Mon: ({ weekday }) => (WEEKDAYS[weekday] ?? '').slice(0, 3),
  '2006': ({ year }) => pad(year, 4),
  '06': ({ year }) => pad(((year % 100) + 100) % 100, 2),
  '01': ({ month }) => pad(month, 2),
  '1': ({ month }) => String(month),
  '02': ({ day }) => pad(day, 2),
  _2: ({ day }) => pad(day, 2, ' '),
  '2': ({ day }) => String(day),
  '002': ({ yearDay }) => pad(yearDay, 3),
  __2: ({ yearDay }) => pad(yearDay, 3, ' '),
  '15': ({ hour }) => pad(hour, 2),
  '03': (civil) => pad(hour12(civil), 2),
  '3': (civil) => String(hour12(civil)),
  '04': ({ minute }) => pad(minute, 2),
  '4': ({ minute }) => String(minute),
  '05': ({ second }) => pad(second, 2),
  '5': ({ second }) => String(second),
  PM: ({ hour }) => (hour >= 12 ? 'PM' : 'AM'),
  pm: ({ hour }) => (hour >= 12 ? 'pm' : 'am'),
};

function formatElement(element: string, civil: Civil, abbreviation: string, offset: number): string {
  if (element === 'MST') return abbreviation === '' ? formatOffset('-0700', offset) : abbreviation;
  if (/^[.,]/.test(element)) return formatFraction(element, civil.nanosecond);
  return CIVIL_FORMATS[element]?.(civil) ?? formatOffset(element, offset);
}

function formatFraction(element: string, nanosecond: number): string {
  const digits = String(nanosecond)
    .padStart(9, '0')
    .slice(0, element.length - 1)
    .padEnd(element.length - 1, '0');
  if (!element.includes('9')) return element.slice(0, 1) + digits;
  const short = digits.replace(/0+$/, '');
  return short === '' ? '' : element.slice(0, 1) + short;
}

function formatOffset(element: string, offset: number): string {
  if (element.startsWith('Z') && offset === 0) return 'Z';
  const size = Math.abs(offset);
  const colon = element.includes(':') ? ':' : '';
  const digits = element.replaceAll(/[^0-9]/g, '').length;
  let text = (offset < 0 ? '-' : '+') + pad(Math.floor(size / 3600), 2);
  if (digits >= 4) text += colon + pad(Math.floor(size / 60) % 60, 2);
  if (digits >= 6) text += colon + pad(size % 60, 2);
  return text;
}
