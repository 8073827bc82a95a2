import type { Span } from '../data-source.ts';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;

/**
 * Returns the indices that contain a time range. `pattern` is a name or, with an interval, a name with a date:
 * `[logs-]YYYY.MM.DD`. Text in brackets is used unchanged.
 */
export function indexNames(pattern: string, interval: string, { from, to }: Span): string {
  // Grafana's files may leave the name empty.
  if (interval === '') return pattern || '*';
  const step = interval.toLowerCase() === 'hourly' ? HOUR : DAY;
  const names = new Set<string>();
  for (let at = Math.floor(from / step) * step; at <= to; at += step) names.add(nameAt(pattern, at));
  return [...names].join(',');
}

function nameAt(pattern: string, at: number): string {
  const [year = '', month = '', day = '', hour = ''] = new Date(at).toISOString().split(/[-T:]/);
  const [weekYear, week] = isoWeek(at);
  const parts: Readonly<Record<string, string>> = {
    YYYY: year,
    YY: year.slice(2),
    MM: month,
    M: String(Number(month)),
    DD: day,
    D: String(Number(day)),
    HH: hour,
    H: String(Number(hour)),
    GGGG: weekYear,
    gggg: weekYear,
    WW: week,
    ww: week,
  };
  return pattern.replace(
    /\[([^\]]*)\]|YYYY|YY|MM?|DD?|HH?|GGGG|gggg|WW|ww/g,
    (part, text?: string) => text ?? parts[part] ?? part,
  );
}

/** A week belongs to the year that contains its Thursday. */
function isoWeek(at: number): readonly [year: string, week: string] {
  const days = Math.floor(at / DAY);
  const thursday = new Date((days - ((days + 3) % 7) + 3) * DAY);
  const year = thursday.getUTCFullYear();
  const week = Math.floor((thursday.getTime() - Date.UTC(year, 0, 1)) / DAY / 7) + 1;
  return [String(year), String(week).padStart(2, '0')];
}
