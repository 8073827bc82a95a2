/** Checks the sections of a `grafana.ini` that matter for alerting. */
import { AppError, orAppError } from '@tocsin/kernel';
import { parseIni, resolveSettings, type IniEntry, type IniFile } from '@tocsin/settings';
import { aboutFile, type Finding, type FindingKind } from './finding.ts';
import { grafanaKeys } from './grafana-keys.ts';

/** Values of these keys are never shown. */
const SECRET_KEY = /password|secret|token/i;

/** Throws AppError `invalid` when the file is no ini file. */
export function checkGrafana(text: string, file: string): readonly Finding[] {
  const ini = parseIni(text, file);
  const effective = ini.entries.filter((entry) => ini.find(entry.section, entry.key) === entry);
  const errors = addressErrors(ini, file);
  const others = effective.filter(({ key }) => key !== 'root_url' || errors.length === 0);
  return [...errors, ...others.flatMap((entry) => findingsOf(entry, file)), ...databaseFindings(ini, file)];
}

/** Grafana starts with any `root_url`, but our servers need a URL. Only they know the values of variables. */
function addressErrors(ini: IniFile, file: string): readonly Finding[] {
  if (ini.entries.some(({ section, value }) => section === 'server' && value.includes('$'))) return [];
  const table = {
    url: {
      type: 'url',
      schemes: ['https', 'http'],
      flag: 'web.grafana-url',
      grafana: 'server.root_url',
      default: '',
      doc: 'As in the servers.',
    },
  } as const;
  const result = orAppError(() => resolveSettings(table, { args: [], env: {}, ini }));
  if (!(result instanceof AppError)) return [];
  return [aboutFile('error', file, `${result.message}; correct it, or set --web.grafana-url`)];
}

function findingsOf(entry: IniEntry, file: string): readonly Finding[] {
  const { section, key, value, line } = entry;
  const finding = (kind: FindingKind, message: string): readonly Finding[] => [
    { kind, file, line, key: `[${section}] ${key}`, message },
  ];
  if (section === 'alerting') {
    return value === ''
      ? []
      : finding('needless', 'the alerting before unified alerting; Grafana ignores it too since 11');
  }
  if (section === 'feature_toggles' && key === 'enable') {
    return value
      .split(/[\s,]+/)
      .filter((name) => grafanaKeys.has(`${section}.${name}`))
      .flatMap((name) => finding('unsupported', `${name}: this list is not read; write ${name} = true`));
  }
  const known = grafanaKeys.get(`${section}.${key}`);
  if (known === undefined && !/^unified_alerting(\.|$)/.test(section)) return [];
  if (known === undefined) {
    // The parts below are Grafana's own surroundings; only a key of the main section may be a misspelt one.
    return finding(
      'unsupported',
      section === 'unified_alerting' ? 'no key of this name is known' : 'no such part here',
    );
  }
  const isDefault = value === '' || value === known.default;
  const shown = SECRET_KEY.test(key) ? '<secret>' : value;
  if (known.kind === 'taken') {
    return isDefault
      ? finding('default', `--${known.flag}`)
      : finding('taken', `as --${known.flag}=${shown}, from this very file with --settings.file=${file}`);
  }
  if (isDefault) return finding('default', 'nothing is lost');
  return finding(known.kind, `${shown}: ${known.why}`);
}

function databaseFindings(ini: IniFile, file: string): readonly Finding[] {
  const type = ini.find('database', 'type');
  const url = ini.find('database', 'url');
  const entry = url ?? type;
  if (entry === undefined) return [];
  const isPostgres = entry.value.startsWith('postgres');
  return [
    {
      kind: isPostgres ? 'differs' : 'unsupported',
      file,
      line: entry.line,
      key: `[database] ${entry.key}`,
      message: isPostgres
        ? 'Tocsin needs its own tables; set --database.url, preferably to a separate database. Silences and contact points are not read from this one'
        : 'state is kept in PostgreSQL (--database.url) or in files (--storage.path)',
    },
  ];
}
