/**
 * Finds the settings of a configuration as they are written, and knows which of them are secrets. The loaded
 * configuration cannot serve here: it has global values and variables filled in, so it cannot be edited and sent back.
 */
import {
  CONTACT_POINT_KEY,
  contactPointSchema,
  encodePath,
  hasLogin,
  isDestination,
} from '@tocsin/alertmanager-config';
import { maskLogin, SECRET_TOKEN, entryOf, itemsOf, nameOf, textOf } from '@tocsin/config-files';
import { isGlobalSecret, settingName, integrationSchemas, type SettingRows } from '@tocsin/receivers';
import { isNull, type DocNode, type DocScalar } from '@tocsin/settings';

/** One integration, or a section such as `global`. */
export interface Block {
  /** Blocks of the same kind have the same settings. */
  readonly kind: string;
  /** Empty for a section. */
  readonly receiver: string;
  /** Only contact points have one. */
  readonly uid: string;
  /** Like `receiver "team": slack_configs[0]`. */
  readonly place: string;
  /** The keys and indexes that lead to it in the document. */
  readonly at: Path;
  readonly values: readonly WrittenValue[];
}

export interface WrittenValue {
  readonly node: DocScalar;
  /** Like `http_config.basic_auth.password`. */
  readonly path: string;
  /** The text that is shown instead. Undefined if the value is no secret. */
  readonly mask: string | undefined;
}

type Path = readonly string[];

export const placeOf = (receiver: string, list: string, position: number): string =>
  `receiver ${JSON.stringify(receiver)}: ${list}[${position}]`;

/** The document need not be valid. */
export function blocksIn(document: DocNode): readonly Block[] {
  const sections = Object.entries(SECTIONS).flatMap(([kind, isSecret]) => {
    const node = entryOf(document, kind);
    return node
      ? [{ kind, receiver: '', uid: '', place: kind, at: [kind], values: valuesIn(node, isSecret) }]
      : [];
  });
  const integrations = itemsOf(entryOf(document, 'receivers')).flatMap((receiver, index) =>
    (receiver.kind === 'map' ? receiver.entries : []).flatMap(({ key, value }) =>
      itemsOf(value).map((node, position) => ({
        receiver: nameOf(receiver),
        place: placeOf(nameOf(receiver), key, position),
        at: ['receivers', String(index), key, String(position)],
        ...(key === CONTACT_POINT_KEY ? contactPointOf(node) : integrationOf(key, node)),
      })),
    ),
  );
  return [...sections, ...integrations];
}

const SECTIONS: Readonly<Record<string, (path: Path) => boolean>> = {
  global: ([name = '', ...inner]) => isGlobalSecret(name) || isHttpSecret(inner),
  tracing: (path) => isHttpSecret(path),
  event_recorder: (path) => isHttpSecret(path) || path[2] === 'url' || path[2] === 'servers',
};

/** This covers `tls_config`, too. */
const isHttpSecret = (path: Path): boolean =>
  /(^|\.)(password|credentials|bearer_token|client_secret|key|secrets\.\d+|proxy_connect_header\..*)$/s.test(
    path.join('.'),
  );

function integrationOf(list: string, node: DocNode): Pick<Block, 'kind' | 'uid' | 'values'> {
  const rows = integrationSchemas.get(list.replace(/_configs$/, ''))?.settings ?? {};
  return { kind: list, uid: '', values: valuesIn(node, (path) => isSecretIn(rows, path, false)) };
}

const NOT_SECRET = /^(uid|name|type|version|disableResolveMessage|provenance)$/;

function contactPointOf(node: DocNode): Pick<Block, 'kind' | 'uid' | 'values'> {
  const text = (name: string): string => textOf(entryOf(node, name));
  const schema = contactPointSchema(text('type'), text('version'));
  const isSecret = ([name = '', ...inner]: Path, value: string): boolean => {
    if (value === 'true' || value === 'false') return false;
    if (name !== 'settings') return !NOT_SECRET.test(name);
    if (isDestination(inner.join('.')) && hasLogin(value)) return true;
    return isSecretIn(schema?.settings ?? {}, inner, schema?.dialect === 'grafana');
  };
  return {
    kind: `${CONTACT_POINT_KEY} ${text('type')} ${text('version')}`,
    uid: text('uid'),
    values: valuesIn(node, isSecret),
  };
}

/** Grafana ignores unknown settings. They count as secrets, since they may be misspelt ones. */
function isSecretIn(rows: SettingRows, [name = '', ...inner]: Path, isGrafana: boolean): boolean {
  const known = settingName(rows, name);
  const row = known === undefined ? undefined : rows[known];
  if (row === undefined) return isGrafana || isHttpSecret(inner);
  if (row.type === 'tls') return isHttpSecret(inner);
  if ('fields' in row) return isSecretIn(row.fields, inner.slice(row.type === 'objects' ? 1 : 0), isGrafana);
  return 'isSecret' in row;
}

function valuesIn(
  node: DocNode,
  isSecret: (path: Path, text: string) => boolean,
  path: Path = [],
): readonly WrittenValue[] {
  if (node.kind === 'map')
    return node.entries.flatMap(({ key, value }) => valuesIn(value, isSecret, [...path, key]));
  if (node.kind === 'list')
    return node.items.flatMap((item, index) => valuesIn(item, isSecret, [...path, String(index)]));
  const { text } = node;
  if (isNull(node) || text === '') return [];
  const mask = isSecret(path, text) ? SECRET_TOKEN : maskLogin(path.at(-1) ?? '', text);
  return [{ node, path: encodePath(path), mask }];
}
