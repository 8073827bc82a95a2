/**
 * Time zones. The offsets come from `Intl`, which knows abbreviations only for zones that are common in US
 * English. Those of other regions are in a table. All others show their offset (`+0530`), like the time zone
 * database itself.
 */
import { AppError } from '@tocsin/kernel';
import { localZone, UTC, type Zone } from '@tocsin/model';

/** A zone without a name, as in RFC 3339 texts. UTC if the offset is 0. */
export function fixedZone(offset: number): Zone {
  if (offset === 0) return UTC;
  return namedOffset('', offset);
}

/** A zone with a fixed abbreviation and offset. If the abbreviation is empty, the offset is shown. */
export function namedOffset(abbreviation: string, offset: number): Zone {
  const state = { abbreviation, offset };
  return { name: abbreviation, at: () => state };
}

/** Maximum number of cached zones. There are about 600 in total. */
const MAX_CACHED_ZONES = 700;
const cache = new Map<string, Zone>();

/** Returns a zone of the IANA database, or `Local`. Throws `AppError` (invalid) for an unknown name. */
export function loadZone(name: string): Zone {
  if (name === '' || name === 'UTC') return UTC;
  if (name === 'Local') return localZone();
  const cached = cache.get(name);
  if (cached !== undefined) return cached;
  if (!/^[A-Za-z][A-Za-z0-9_+\-/]{0,63}$/.test(name)) throw AppError.invalid(`unknown time zone ${name}`);
  const zone = ianaZone(name);
  if (cache.size >= MAX_CACHED_ZONES) cache.clear();
  cache.set(name, zone);
  return zone;
}

function ianaZone(name: string): Zone {
  let offsets: Intl.DateTimeFormat;
  let names: Intl.DateTimeFormat;
  const calendar = { calendar: 'gregory', numberingSystem: 'latn', year: 'numeric' } as const;
  try {
    offsets = new Intl.DateTimeFormat('en-US', { ...calendar, timeZone: name, timeZoneName: 'longOffset' });
    names = new Intl.DateTimeFormat('en-US', { ...calendar, timeZone: name, timeZoneName: 'short' });
  } catch {
    throw AppError.invalid(`unknown time zone ${name}`);
  }
  const standard = STANDARD_NAMES.get(name);
  return {
    name,
    at: (seconds) => {
      const ms = clampMs(seconds);
      const offset = parseOffset(zonePart(offsets, ms));
      const short = zonePart(names, ms);
      return { offset, abbreviation: abbreviate(short, offset, standard) };
    },
  };
}

const MAX_MS = 8_640_000_000_000_000;
const clampMs = (seconds: number): number => Math.min(MAX_MS, Math.max(-MAX_MS, seconds * 1000));

const zonePart = (format: Intl.DateTimeFormat, ms: number): string =>
  format.formatToParts(ms).find((part) => part.type === 'timeZoneName')?.value ?? 'GMT';

// Parses `GMT`, `GMT+05:30` and `GMT-00:01:15`.
function parseOffset(text: string): number {
  const match = /^GMT(?:([+\-\u2212])(\d\d):(\d\d)(?::(\d\d))?)?$/.exec(text);
  if (match?.[1] === undefined) return 0;
  const size = Number(match[2]) * 3600 + Number(match[3]) * 60 + Number(match[4] ?? 0);
  return match[1] === '+' ? size : -size;
}

function abbreviate(short: string, offset: number, names: ZoneNames | undefined): string {
  // This is local mean time, from before there were time zones. The end of a firing alert is in the year 1.
  if (offset % 60 !== 0) return 'LMT';
  const listed = Object.entries(names ?? {}).find(([, minutes]) => minutes * 60 === offset);
  if (listed !== undefined) return listed[0];
  return /^GMT[+\-\u2212]/.test(short) ? offsetName(offset) : short;
}

/** Formats an offset as `+05` or `+0530`, like the time zone database does for zones without letters. */
function offsetName(offset: number): string {
  const minutes = Math.floor(Math.abs(offset) / 60);
  const two = (value: number): string => String(value).padStart(2, '0');
  const rest = minutes % 60;
  return `${offset < 0 ? '-' : '+'}${two(Math.floor(minutes / 60))}${rest === 0 ? '' : two(rest)}`;
}

/** Offsets in minutes, by abbreviation. */
type ZoneNames = Readonly<Record<string, number>>;

const GROUPS: readonly (readonly [names: ZoneNames, zones: string])[] = [
  [
    { CET: 60, CEST: 120 },
    'CET MET Africa/Algiers Africa/Ceuta Africa/Tunis Arctic/Longyearbyen Europe/Amsterdam Europe/Andorra Europe/Belgrade Europe/Berlin Europe/Bratislava Europe/Brussels Europe/Budapest Europe/Busingen Europe/Copenhagen Europe/Gibraltar Europe/Ljubljana Europe/Luxembourg Europe/Madrid Europe/Malta Europe/Monaco Europe/Oslo Europe/Paris Europe/Podgorica Europe/Prague Europe/Rome Europe/San_Marino Europe/Sarajevo Europe/Skopje Europe/Stockholm Europe/Tirane Europe/Vaduz Europe/Vatican Europe/Vienna Europe/Warsaw Europe/Zagreb Europe/Zurich Poland',
  ],
  [
    { EET: 120, EEST: 180 },
    'EET Africa/Cairo Africa/Tripoli Asia/Beirut Asia/Famagusta Asia/Gaza Asia/Hebron Asia/Nicosia Egypt Europe/Athens Europe/Bucharest Europe/Chisinau Europe/Helsinki Europe/Kaliningrad Europe/Kiev Europe/Kyiv Europe/Mariehamn Europe/Nicosia Europe/Riga Europe/Sofia Europe/Tallinn Europe/Vilnius',
  ],
  [{ WET: 0, WEST: 60 }, 'WET Atlantic/Canary Atlantic/Faroe Atlantic/Madeira Europe/Lisbon Portugal'],
  [{ GMT: 0, BST: 60 }, 'Europe/Belfast Europe/Guernsey Europe/Isle_of_Man Europe/Jersey Europe/London GB'],
  [{ GMT: 0, IST: 60 }, 'Eire Europe/Dublin'],
  [{ MSK: 180, MSD: 240 }, 'Europe/Moscow Europe/Simferopol W-SU'],
  [{ IST: 330 }, 'Asia/Calcutta Asia/Kolkata'],
  [{ IST: 120, IDT: 180 }, 'Asia/Jerusalem Asia/Tel_Aviv Israel'],
  [{ JST: 540 }, 'Asia/Tokyo Japan'],
  [{ KST: 540 }, 'Asia/Pyongyang Asia/Seoul ROK'],
  [{ CST: 480 }, 'Asia/Chongqing Asia/Macau Asia/Shanghai Asia/Taipei PRC ROC'],
  [{ HKT: 480 }, 'Asia/Hong_Kong Hongkong'],
  [{ PST: 480 }, 'Asia/Manila'],
  [{ PKT: 300 }, 'Asia/Karachi'],
  [{ WIB: 420 }, 'Asia/Jakarta Asia/Pontianak'],
  [{ WITA: 480 }, 'Asia/Makassar'],
  [{ WIT: 540 }, 'Asia/Jayapura'],
  [
    { AEST: 600, AEDT: 660 },
    'Australia/ACT Australia/Brisbane Australia/Canberra Australia/Hobart Australia/Lindeman Australia/Melbourne Australia/NSW Australia/Queensland Australia/Sydney Australia/Tasmania Australia/Victoria',
  ],
  [
    { ACST: 570, ACDT: 630 },
    'Australia/Adelaide Australia/Broken_Hill Australia/Darwin Australia/North Australia/South',
  ],
  [{ AWST: 480 }, 'Australia/Perth Australia/West'],
  [{ NZST: 720, NZDT: 780 }, 'Antarctica/McMurdo NZ Pacific/Auckland'],
  [{ SAST: 120 }, 'Africa/Johannesburg Africa/Maseru Africa/Mbabane'],
  [
    { EAT: 180 },
    'Africa/Addis_Ababa Africa/Asmara Africa/Dar_es_Salaam Africa/Djibouti Africa/Kampala Africa/Mogadishu Africa/Nairobi',
  ],
  [
    { CAT: 120 },
    'Africa/Blantyre Africa/Bujumbura Africa/Gaborone Africa/Harare Africa/Juba Africa/Khartoum Africa/Kigali Africa/Lubumbashi Africa/Lusaka Africa/Maputo Africa/Windhoek',
  ],
  [
    { WAT: 60 },
    'Africa/Bangui Africa/Brazzaville Africa/Douala Africa/Kinshasa Africa/Lagos Africa/Libreville Africa/Luanda Africa/Malabo Africa/Ndjamena Africa/Niamey Africa/Porto-Novo',
  ],
  [{ NST: -210, NDT: -150 }, 'America/St_Johns Canada/Newfoundland'],
  [{ EST: -300, EDT: -240 }, 'America/Cancun America/Jamaica America/Panama America/Toronto Canada/Eastern'],
  [{ AST: -240, ADT: -180 }, 'America/Halifax America/Puerto_Rico Canada/Atlantic'],
  [
    { CST: -360, CDT: -300 },
    'America/Costa_Rica America/Guatemala America/Havana America/Mexico_City America/Regina America/Winnipeg Canada/Central',
  ],
  [{ MST: -420, MDT: -360 }, 'America/Edmonton America/Hermosillo Canada/Mountain'],
  [{ PST: -480, PDT: -420 }, 'America/Tijuana America/Vancouver Canada/Pacific'],
  [{ SST: -660 }, 'Pacific/Midway Pacific/Pago_Pago'],
  [{ ChST: 600 }, 'Pacific/Guam Pacific/Saipan'],
];

const STANDARD_NAMES: ReadonlyMap<string, ZoneNames> = new Map(
  GROUPS.flatMap(([names, zones]) => zones.split(' ').map((zone) => [zone, names] as const)),
);
