/** Finds the time zone of the process by the rules of Go's package `time`, which differ from those of Node.js. */
import { readFileSync, statSync } from 'node:fs';
import { orUndefined } from '@tocsin/kernel';
import { checkLocation, setLocalZone, UTC, zoneOffsetMs, type Zone } from '@tocsin/model';
import { zoneOfFile } from './zone-file.ts';

const SYSTEM_FILE = '/etc/localtime';
const DATABASE = '/usr/share/zoneinfo';
/** The largest file of the database has 4 KB. */
const FILE_BYTES_MAX = 1024 * 1024;
/** The end of the year 9999. */
const SECONDS_MAX = 253_402_300_799;

/**
 * Sets the zone `Local` of this thread. `TZ` is a name like `Asia/Shanghai` or the path of a file, with or without a
 * colon before it. If it is empty, the zone is UTC; if it is not set, that of /etc/localtime. Anything else, such as
 * `CST-8`, means UTC, and the result has a warning.
 */
export function useSystemZone({ TZ }: NodeJS.ProcessEnv = process.env): readonly string[] {
  const zone = zoneNamed(TZ?.replace(/^:/, '') ?? SYSTEM_FILE);
  setLocalZone(zone ?? UTC);
  if (zone !== undefined || TZ === undefined) return [];
  return [
    `Unknown time zone in TZ=${TZ}; using UTC. Expected a name like Asia/Shanghai, or the path of its file`,
  ];
}

function zoneNamed(name: string): Zone | undefined {
  if (name === '' || name === 'UTC') return UTC;
  if (name.startsWith('/')) return readZone(name === SYSTEM_FILE ? 'Local' : name, name);
  return readZone(name, `${DATABASE}/${name}`) ?? builtInZone(name);
}

function readZone(name: string, path: string): Zone | undefined {
  try {
    const file = statSync(path);
    return file.isFile() && file.size <= FILE_BYTES_MAX ? zoneOfFile(name, readFileSync(path)) : undefined;
  } catch {
    // As in Go, a damaged file is the same as a missing one.
    return undefined;
  }
}

/** For machines without the database. Node.js knows the offsets, but few abbreviations. */
function builtInZone(name: string): Zone | undefined {
  if (name === 'Local') return undefined;
  const offsetAt = (seconds: number): number =>
    zoneOffsetMs(name, 1000 * Math.min(Math.max(seconds, 0), SECONDS_MAX)) / 1000;
  return orUndefined(() => {
    checkLocation(name);
    return { name, at: (seconds: number) => ({ abbreviation: '', offset: offsetAt(seconds) }) };
  });
}
