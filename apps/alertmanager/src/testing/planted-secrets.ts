/**
 * Finds every setting that can contain a secret, and creates a valid receiver with a marker in it. The
 * settings come from the tables of the integrations, so new integrations are covered automatically.
 */
import { loadConfiguration } from '@tocsin/alertmanager-config';
import {
  grafanaSchemas,
  integrationSchemas,
  isTextRow,
  type IntegrationSchema,
  type SettingRow,
  type SettingRows,
} from '@tocsin/receivers';
import { documentOf, type JsonValue } from '@tocsin/settings';

type Settings = { readonly [name: string]: JsonValue };
type Receiver = Settings & { readonly name: string };

interface PlantedSecret {
  /** For example `slack.api_url`. */
  readonly where: string;
  readonly marker: string;
  /** Undefined if no valid settings were found. */
  readonly receiver: Receiver | undefined;
}

interface PlantingDeps {
  /** Writes a text to a file and returns its path. */
  readonly fileOf: (text: string) => string;
  /** Whether a receivers replica accepts the settings. */
  readonly isUsable: (type: string, settings: JsonValue) => boolean;
}

/** Settings that require a certain format. */
const FORMS: Settings = { gateway_id: '*TOCSIN1', recipient_id: 'ONDUTY01' };

/** Creates settings with a secret. `fill` adds the required settings of an object. */
type Planting = (marker: string, fill: Fill) => Settings;
type Fill = (rows: SettingRows) => Settings;

export function plantedSecrets(deps: PlantingDeps): readonly PlantedSecret[] {
  const schemas = [...integrationSchemas.values(), ...grafanaSchemas.values()];
  const httpSecrets = Object.entries(httpSecretsBy(deps));
  let count = 0;
  return schemas.flatMap((schema, index) => {
    const planted = (name: string, planting: Planting): PlantedSecret => {
      const marker = `hidden${String(count++).padStart(4, '0')}x`;
      const where = `${schema.dialect ?? 'alertmanager'} ${schema.name}: ${name}`;
      const candidates = receiversWith(schema, where, (fill) => planting(marker, fill));
      return { where, marker, receiver: firstOf(candidates, (each) => isAccepted(each, deps)) };
    };
    const ofTable = placesIn(schema.settings).flatMap(({ path, isTemplate }) => {
      const name = path.join('.');
      const planting: Planting = (text, fill) => plant(schema.settings, path, text, fill, deps);
      const failing: Planting = (marker, fill) => planting(`${marker}{{ .Nope }}`, fill);
      return [
        planted(name, planting),
        ...(isTemplate ? [planted(`${name}, a template that fails`, failing)] : []),
      ];
    });
    if (schema.isWithoutHttp === true || schema.dialect === 'grafana') return ofTable;
    // Each integration gets one of them in turn, because all use the same code. Some integrations only allow
    // one kind of credentials.
    const [name = '', http] = httpSecrets[index % httpSecrets.length] ?? [];
    const ofHttp = planted(`http_config, ${name}`, (marker) => ({ http_config: http?.(marker) ?? {} }));
    return ofHttp.receiver === undefined ? ofTable : [...ofTable, ofHttp];
  });
}

const httpSecretsBy = ({ fileOf }: PlantingDeps): Readonly<Record<string, (marker: string) => Settings>> => ({
  password_file: (marker) => ({ basic_auth: { username: 'ann', password_file: fileOf(marker) } }),
  credentials_file: (marker) => ({ authorization: { credentials_file: fileOf(marker) } }),
  'http_headers, files': (marker) => ({ http_headers: { 'X-Key': { files: [fileOf(marker)] } } }),
  password: (marker) => ({ basic_auth: { username: 'ann', password: marker } }),
  credentials: (marker) => ({ authorization: { credentials: marker } }),
  client_secret: (marker) => ({
    oauth2: { client_id: 'ann', client_secret: marker, token_url: 'http://receiver.test/token' },
  }),
  key: (marker) => ({ tls_config: { cert: 'no certificate', key: marker } }),
  proxy_url: (marker) => ({ proxy_url: `http://ann:${marker}@proxy.test` }),
  proxy_connect_header: (marker) => ({
    proxy_url: 'http://proxy.test',
    proxy_connect_header: { 'X-Key': [marker] },
  }),
  http_headers: (marker) => ({ http_headers: { 'X-Key': { secrets: [marker] } } }),
});

interface Place {
  readonly path: readonly string[];
  readonly isTemplate: boolean;
}

/** Includes settings for files that contain a secret. */
function placesIn(rows: SettingRows): readonly Place[] {
  return Object.entries(rows).flatMap(([name, row]): readonly Place[] => {
    if (row.type === 'object' || row.type === 'objects')
      return placesIn(row.fields).map((place) => ({ ...place, path: [name, ...place.path] }));
    if (row.type === 'tls') return [{ path: [name, 'key'], isTemplate: false }];
    if (!('isSecret' in row)) return [];
    const isTemplate = 'template' in row;
    const inFile = isTextRow(row) && row.file !== undefined ? [{ path: [row.file], isTemplate }] : [];
    return [{ path: [name], isTemplate }, ...inFile];
  });
}

function plant(
  rows: SettingRows,
  [name = '', ...inner]: readonly string[],
  marker: string,
  fill: Fill,
  deps: PlantingDeps,
): Settings {
  const row = Object.hasOwn(rows, name) ? rows[name] : undefined;
  if (row === undefined) {
    const isUrl = Object.values(rows).some(
      (each) => isTextRow(each) && each.file === name && each.type === 'url',
    );
    return { [name]: deps.fileOf(`${isUrl ? 'http://receiver.test/' : ''}${marker}\n`) };
  }
  if (row.type === 'tls') return { [name]: { cert: 'no certificate', key: marker } };
  // Proxies may have other schemes than URLs.
  if (name === 'proxy_url') return { [name]: `http://ann:${marker}@proxy.test` };
  if (row.type !== 'object' && row.type !== 'objects') return { [name]: valueOf(row, marker) };
  const object = { ...fill(row.fields), ...plant(row.fields, inner, marker, fill, deps) };
  return { [name]: row.type === 'object' ? object : [object] };
}

const filled = (rows: SettingRows, text: string, isWanted: (row: SettingRow) => boolean): Settings =>
  Object.fromEntries(
    Object.entries(rows).flatMap(([name, row]) =>
      isWanted(row) ? [[name, FORMS[name] ?? valueOf(row, text)]] : [],
    ),
  );
const isRequired = (row: SettingRow): boolean => 'isRequired' in row;

function valueOf(row: SettingRow, text: string): JsonValue {
  switch (row.type) {
    case 'text':
      return text;
    case 'url':
      return `http://receiver.test/${text}`;
    case 'id':
      return '1';
    case 'mailboxes':
      return 'ops@receiver.test';
    case 'host-port':
      return 'receiver.test:25';
    case 'bool':
      return true;
    case 'integer':
      return row.min ?? 1;
    case 'duration':
      return '10s';
    case 'word':
      return row.words[0] ?? '';
    case 'texts':
      return [text];
    case 'map':
    case 'values':
      return { name: text };
    case 'object':
      return filled(row.fields, text, isRequired);
    case 'objects':
      return [filled(row.fields, text, isRequired)];
    case 'tls':
      return { insecure_skip_verify: true };
  }
}

/**
 * Some settings depend on others that are not marked as required, and some texts have to be URLs. So we try
 * several combinations.
 */
function* receiversWith(
  schema: IntegrationSchema,
  name: string,
  plantedWith: (fill: Fill) => Settings,
): Generator<Receiver> {
  for (const text of ['some', 'http://receiver.test/some']) {
    const more = Object.entries(schema.settings).map(([key, row]) => ({ [key]: valueOf(row, text) }));
    const pairs = more.flatMap((first, index) =>
      more.slice(index + 1).map((second) => ({ ...first, ...second })),
    );
    for (const isWanted of [isRequired, () => true]) {
      const planted = plantedWith((rows) => filled(rows, text, isWanted));
      for (const added of [{}, ...more, ...pairs]) {
        const others = { ...filled(schema.settings, text, isRequired), ...added };
        const settings = { ...withoutThoseInFiles(schema.settings, others, planted), ...planted };
        yield schema.dialect === 'grafana'
          ? { name, grafana_managed_receiver_configs: [{ type: schema.name, settings }] }
          : { name, [`${schema.name}_configs`]: [settings] };
      }
    }
  }
}

/** Leaves out settings whose value is already in a file, because only one of both is allowed. */
const withoutThoseInFiles = (rows: SettingRows, settings: Settings, planted: Settings): Settings =>
  Object.fromEntries(
    Object.entries(settings).filter(([name]) => {
      const row = rows[name];
      return row === undefined || !isTextRow(row) || row.file === undefined || !(row.file in planted);
    }),
  );

function firstOf<T>(all: Iterable<T>, isWanted: (each: T) => boolean): T | undefined {
  for (const each of all) if (isWanted(each)) return each;
  return undefined;
}

function isAccepted(receiver: Receiver, { isUsable }: PlantingDeps): boolean {
  const written = { route: { receiver: receiver.name }, receivers: [receiver] };
  try {
    const { receivers } = loadConfiguration(documentOf(written), '', { mode: 'fallback' });
    return receivers.every(({ integrations }) =>
      integrations.every(({ settings, type }) => isUsable(type, settings)),
    );
  } catch {
    return false;
  }
}
