/**
 * Writes objects through the APIs of Grafana and Mimir, reads them back, and lists what has changed. Terraform plans a
 * change on every run unless this list is empty. The comparison knows nothing about our decoders. It only allows what
 * Grafana does, too: it fills in defaults, masks secrets, drops empty values and spells some durations its own way.
 */
import { setImmediate } from 'node:timers/promises';
import { TestAlertmanager } from '@tocsin/alertmanager-features/testing';
import { RuleTable, unnamed, type HttpHandler } from '@tocsin/kernel';
import { settingsError } from '@tocsin/receivers';
import { readYaml, secretBox } from '@tocsin/runtime';
import { isRecord, jsonOf, parseDuration } from '@tocsin/settings';
import { encodeUtf8 } from '@tocsin/wire';

export type Fields = Readonly<Record<string, unknown>>;

export const API = '/api/v1/provisioning';

/** These fields may be in an answer without having been written. Patterns are matched against dotted paths. */
const FILLED_IN =
  /(?:^|\.)(?:uid|orgI[Dd]|folderUID|folderUid|ruleGroup|updated|updated_by|provenance|version|guid|intervalSeconds|namespace_uid|rule_group|noDataState|execErrState|no_data_state|exec_err_state|for|interval|relativeTimeRange|model\.intervalMs|model\.maxDataPoints)$/;
/** Terraform compares only these as durations. */
const DURATION = /(?:^|\.)(?:for|keep_firing_for|interval)$/;
/** Inside these, an empty value is a value. */
const VERBATIM = /(?:^|\.)(?:model|labels|annotations|settings)\./;

const isEmpty = (value: unknown): boolean =>
  typeof value === 'object'
    ? Object.keys(value ?? {}).length === 0
    : [undefined, '', false].includes(value as never);
const own = (fields: Fields, name: string): unknown =>
  Object.hasOwn(fields, name) ? fields[name] : undefined;

function differences(written: unknown, read: unknown, path = ''): readonly string[] {
  const below = (name: string | number): string => (path === '' ? `${name}` : `${path}.${name}`);
  if (Array.isArray(written) && Array.isArray(read) && written.length === read.length)
    return written.flatMap((item, index) => differences(item, read[index], below(index)));
  if (isRecord(written) && isRecord(read))
    return [...new Set([...Object.keys(written), ...Object.keys(read)])].flatMap((name) =>
      differences(own(written, name), own(read, name), below(name)),
    );
  if (
    written === read ||
    (read === '[REDACTED]' && path.startsWith('settings.') && typeof written !== 'boolean')
  )
    return [];
  if ((written ?? '') === '' && FILLED_IN.test(path)) return [];
  if (!VERBATIM.test(path)) {
    if (isEmpty(written) && isEmpty(read)) return [];
    if (
      DURATION.test(path) &&
      typeof written === 'string' &&
      parseDuration(written) === parseDuration((read as string | undefined) ?? '0s')
    )
      return [];
  }
  return [`${path}: wrote ${JSON.stringify(written)}, read ${JSON.stringify(read)}`];
}

export class Client {
  readonly #http: HttpHandler;

  constructor(http: HttpHandler) {
    this.#http = http;
  }

  async ask(
    line: string,
    body?: unknown,
    headers: Readonly<Record<string, string>> = {},
  ): Promise<{ readonly isOk: boolean; readonly text: string }> {
    const [method = '', rawUrl = ''] = line.split(' ');
    const answer = await this.#http({
      method,
      path: decodeURIComponent(rawUrl),
      rawUrl,
      query: [],
      headers: { 'content-type': 'application/json', ...headers },
      body: encodeUtf8(JSON.stringify(body) ?? ''),
      identity: unnamed('loopback'),
    });
    if (answer.status >= 500) throw new Error(`${line}: ${answer.status} ${JSON.stringify(answer.body)}`);
    return { isOk: answer.status < 300, text: typeof answer.body === 'string' ? answer.body : '' };
  }

  /** Returns the differences, or one line that starts with `refused`. */
  async readBack(
    write: string,
    body: unknown,
    path: string,
    headers?: Readonly<Record<string, string>>,
  ): Promise<readonly string[]> {
    const saved = await this.ask(write, body, headers);
    if (!saved.isOk) return [`refused: ${saved.text}`];
    const { text } = await this.ask(`GET ${path}`, undefined, headers);
    return differences(body, text.startsWith('{"') ? JSON.parse(text) : jsonOf(readYaml(text)));
  }
}

/** The API owns its routing, which has the receiver `file`. */
export async function startRoutingApi(): Promise<Client> {
  const storage = { store: new RuleTable(), box: secretBox('phrase') };
  const alertmanager = new TestAlertmanager({
    turn: () => setImmediate(),
    configuration: 'route: {receiver: file}\nreceivers: [{name: file}]',
    readDocument: readYaml,
    routing: { ...storage, isApiOwned: () => true },
    settingsError: (type, json) => settingsError(type, json, { readDocument: readYaml }),
  });
  await alertmanager.start();
  return new Client((request) => alertmanager.settled(Promise.resolve(alertmanager.service.http(request))));
}

/** Converts a rule from the format of the provisioning API to that of the ruler API. */
export function forRuler({ annotations, for: pending, keep_firing_for, labels, ...rule }: Fields): Fields {
  const inner = Object.entries(rule).map(([name, value]) => [
    name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
    value,
  ]);
  return { annotations, for: pending, keep_firing_for, labels, grafana_alert: Object.fromEntries(inner) };
}
