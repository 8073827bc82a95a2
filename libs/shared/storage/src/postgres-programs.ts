/**
 * Finds the programs of a PostgreSQL server on this machine.
 */
import { existsSync, readdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';

export interface PostgresPrograms {
  /** The folder that contains `initdb` and `postgres`. */
  readonly binDir: string;
}

/** Debian installs each major version into a folder of its own, which is not in the PATH. */
const DEBIAN_VERSIONS = '/usr/lib/postgresql';

export const programName = (name: string): string => (process.platform === 'win32' ? `${name}.exe` : name);

/** Searches the PATH first, then takes the newest version that Debian installed. */
export function findPostgres(): PostgresPrograms | undefined {
  const versions = existsSync(DEBIAN_VERSIONS)
    ? readdirSync(DEBIAN_VERSIONS).sort((left, right) => Number(right) - Number(left))
    : [];
  const binDir = [...onPath(), ...versions.map((version) => join(DEBIAN_VERSIONS, version, 'bin'))].find(
    hasServer,
  );
  return binDir === undefined ? undefined : { binDir };
}

const onPath = (): readonly string[] =>
  (process.env['PATH'] ?? '').split(delimiter).filter((folder) => folder !== '');

const hasServer = (folder: string): boolean =>
  ['initdb', 'postgres'].every((name) => existsSync(join(folder, programName(name))));
