/**
 * @module alertmanager-config/grafana/usable-parts
 *
 * One broken contact point in a provisioning file must not stop the alerts of everybody else. Broken parts are
 * removed from the composed configuration, and references to them are replaced. No alert is lost: after a reload, the
 * last valid version of a contact point stays in use. If there is none, an invalid template, word or number is replaced
 * by its default, because Grafana loads many such contact points. After other errors, a policy uses the receiver of the
 * policy above it. Without a mute timing, people are notified.
 */
import { entryOf, itemsOf, listAt, mapAt, nameOf, scalarAt, textOf, withEntries } from '@tocsin/config-files';
import { AppError } from '@tocsin/kernel';
import { goQuote } from '@tocsin/model';
import type { DocNode, DocumentError, Position } from '@tocsin/settings';
import { CONTACT_POINT_KEY, contactPointSchema } from '../sections/contact-point.ts';
import { DEFAULT_CONTACT_POINT, replaceByName, type ComposedConfiguration } from './provisioning.ts';

/**
 * Calls `load` with the configuration. If it rejects because of parts that can be removed, it is called again without
 * them. `brokenParts` then contains what was removed and replaced.
 */
export async function loadUsableParts<T>(
  composed: ComposedConfiguration,
  load: (usable: ComposedConfiguration) => Promise<T>,
): Promise<T> {
  const { before, fallbackReceiver = '', incomplete = [] } = composed.provisioned ?? {};
  const broken = [...composed.brokenParts];
  const lastValid = new Map(contactPoints(before).map((each) => [nameOf(each), each]));
  const restored = [...incomplete].flatMap((name) => lastValid.get(name) ?? []);
  for (const name of restored.map(nameOf)) {
    broken.push(`contact point ${goQuote(name)}: its last valid version stays in use`);
    lastValid.delete(name);
  }
  const receivers = replaceByName(restored, entryOf(composed.document, 'receivers'));
  let document: DocNode = withEntries(composed.document, [
    ['receivers', listAt(composed.document, receivers)],
  ]);
  for (;;) {
    const brokenParts = [...broken];
    const warnings = [...composed.warnings];
    const usable = withKnownReferences(document, fallbackReceiver, { brokenParts, warnings });
    try {
      return await load({ ...composed, document: usable, brokenParts, warnings });
    } catch (thrown) {
      const errors = thrown instanceof AppError ? thrown.facts['errors'] : undefined;
      const rest: DocNode | undefined = Array.isArray(errors)
        ? withoutBrokenParts(document, errors as readonly DocumentError[], lastValid, broken)
        : undefined;
      if (rest === undefined) throw thrown;
      document = rest;
    }
  }
}

const contactPoints = (document: DocNode | undefined): readonly DocNode[] =>
  itemsOf(entryOf(document, 'receivers')).filter(
    (each) => itemsOf(entryOf(each, CONTACT_POINT_KEY)).length > 0,
  );

/** A part that can be removed: one integration of a contact point, or a mute timing. */
interface Part {
  readonly node: DocNode;
  readonly kind: 'contact point' | 'mute timing';
  readonly name: string;
  /** Where it is in the configuration. */
  readonly path: string;
}

/**
 * Returns the document without the integrations and mute timings that have errors, and adds these to `brokenParts`.
 * Contact points in `lastValid` are replaced instead, and removed from this map, because they are tried only once.
 * Returns undefined if all errors are in other parts.
 */
function withoutBrokenParts(
  document: DocNode,
  errors: readonly DocumentError[],
  lastValid: Map<string, DocNode>,
  brokenParts: string[],
): DocNode | undefined {
  const parts = removableParts(document);
  /** What remains of each part with errors. */
  const broken = new Map<DocNode, DocNode | undefined>();
  const found: string[] = [];
  for (const error of errors) {
    const part = parts.find(({ node, path }) => error.path.startsWith(path) || isAt(node, error));
    if (part === undefined) continue;
    const inner = error.path.slice(part.path.length).replace(/^\./, '');
    const message = error.message.replace(/^receiver ".*": \w+\[\d+\]: /, '');
    const { kind, name } = part;
    const isKept = kind === 'contact point' && lastValid.has(name);
    const before = broken.has(part.node) ? broken.get(part.node) : part.node;
    const setting = /^(?:settings\.|failed to template )(\w+)/.exec(inner || message)?.[1];
    const isEnough = before !== undefined && setting !== undefined && canOmit(part.node, setting);
    const rest = isEnough ? withoutSetting(before, setting) : undefined;
    broken.set(part.node, rest);
    const ignored = rest === undefined ? 'ignoring this part' : 'ignoring this setting';
    found.push(
      lineAt(
        error,
        `${kind} ${goQuote(name)}: ${inner === '' ? '' : `${inner}: `}${message}; ${isKept ? 'its last valid version stays in use' : ignored}`,
      ),
    );
  }
  if (broken.size === 0) return undefined;
  brokenParts.push(...found);
  const without = (list: DocNode): DocNode =>
    listAt(
      list,
      itemsOf(list).flatMap((item) => (broken.has(item) ? (broken.get(item) ?? []) : item)),
    );
  const receivers = itemsOf(entryOf(document, 'receivers')).flatMap((receiver) => {
    const integrations = entryOf(receiver, CONTACT_POINT_KEY);
    if (!itemsOf(integrations).some((each) => broken.has(each)) || integrations === undefined)
      return [receiver];
    const kept = lastValid.get(nameOf(receiver));
    lastValid.delete(nameOf(receiver));
    if (kept !== undefined) return [kept];
    const left = without(integrations);
    return itemsOf(left).length === 0 ? [] : [withEntries(receiver, [[CONTACT_POINT_KEY, left]])];
  });
  const intervals = entryOf(document, 'time_intervals');
  return withEntries(document, [
    ['time_intervals', intervals && without(intervals)],
    ['receivers', listAt(document, receivers)],
  ]);
}

/** Whether a contact point of Grafana has this setting, and it is no secret, URL or group of settings. */
function canOmit(integration: DocNode, name: string): boolean {
  const schema = contactPointSchema(
    textOf(entryOf(integration, 'type')),
    textOf(entryOf(integration, 'version')),
  );
  const row = schema?.dialect === 'grafana' ? schema.settings[name] : undefined;
  const settings = entryOf(integration, 'settings');
  const isWritten = settings?.kind === 'map' && settings.entries.some(({ key }) => isSameName(key, name));
  return (
    isWritten && row !== undefined && !('isSecret' in row) && /^(texts?|map|word|integer)$/.test(row.type)
  );
}

function withoutSetting(integration: DocNode, name: string): DocNode {
  const settings = entryOf(integration, 'settings');
  if (settings?.kind !== 'map') return integration;
  const entries = settings.entries.filter(({ key }) => !isSameName(key, name));
  return withEntries(integration, [['settings', { ...settings, entries }]]);
}

const isSameName = (a: string, b: string): boolean => a.toLowerCase() === b.toLowerCase();

const removableParts = (document: DocNode): readonly Part[] => [
  ...itemsOf(entryOf(document, 'receivers')).flatMap((receiver, index) =>
    itemsOf(entryOf(receiver, CONTACT_POINT_KEY)).map((node, position) => ({
      node,
      kind: 'contact point' as const,
      name: nameOf(receiver),
      path: `receivers[${index}].${CONTACT_POINT_KEY}[${position}]`,
    })),
  ),
  ...itemsOf(entryOf(document, 'time_intervals')).map((node, index) => ({
    node,
    kind: 'mute timing' as const,
    name: nameOf(node),
    path: `time_intervals[${index}]`,
  })),
];

const isAt = (node: Position, { column, file, line }: Position): boolean =>
  file !== undefined && node.file === file && node.line === line && node.column === column;

/**
 * Adds Grafana's default contact point if it is missing, and replaces references to unknown names. An unknown receiver
 * of the default policy is replaced by `fallbackReceiver`, or else by the first contact point that works.
 */
function withKnownReferences(
  document: DocNode,
  fallbackReceiver: string,
  { brokenParts, warnings }: Record<'brokenParts' | 'warnings', string[]>,
): DocNode {
  const receivers = itemsOf(entryOf(document, 'receivers'));
  const names = new Set(receivers.map(nameOf));
  const added = names.has(DEFAULT_CONTACT_POINT)
    ? []
    : [mapAt(document, [['name', scalarAt(document, DEFAULT_CONTACT_POINT)]])];
  names.add(DEFAULT_CONTACT_POINT);
  const intervals = new Set(
    ['time_intervals', 'mute_time_intervals'].flatMap((key) => itemsOf(entryOf(document, key)).map(nameOf)),
  );
  const [working = DEFAULT_CONTACT_POINT] = contactPoints(document).map(nameOf);
  const instead = names.has(fallbackReceiver) ? fallbackReceiver : working;

  const repaired = (route: DocNode, replacement: string | undefined): DocNode => {
    const receiver = entryOf(route, 'receiver');
    const isKnown = receiver === undefined || names.has(textOf(receiver));
    if (!isKnown) {
      const who = replacement === undefined ? 'the contact point of the policy above' : goQuote(replacement);
      brokenParts.push(
        lineAt(
          receiver,
          `contact point ${goQuote(textOf(receiver))} does not exist or cannot be used; ${who} gets these alerts`,
        ),
      );
    }
    const known = (key: string): readonly [string, DocNode | undefined] => {
      const list = entryOf(route, key);
      const kept = itemsOf(list).filter((item) => {
        if (intervals.has(textOf(item))) return true;
        brokenParts.push(lineAt(item, `mute timing ${goQuote(textOf(item))} does not exist and is ignored`));
        return false;
      });
      return [key, list && listAt(list, kept)];
    };
    const routes = entryOf(route, 'routes');
    return withEntries(route, [
      ['receiver', isKnown ? receiver : replacement === undefined ? undefined : scalarAt(route, replacement)],
      known('mute_time_intervals'),
      known('active_time_intervals'),
      [
        'routes',
        routes &&
          listAt(
            routes,
            itemsOf(routes).map((child) => repaired(child, undefined)),
          ),
      ],
    ]);
  };
  const written = entryOf(document, 'route');
  const root = written && repaired(written, instead);
  if (added.length > 0 && textOf(entryOf(root, 'receiver')) === DEFAULT_CONTACT_POINT)
    warnings.push(
      `nobody is notified of alerts that no policy matches: they go to the contact point ${DEFAULT_CONTACT_POINT}, which is not defined; define it, or set another receiver in the default policy`,
    );
  return withEntries(document, [
    ['route', root],
    ['receivers', listAt(document, [...receivers, ...added])],
  ]);
}

const lineAt = ({ file, line }: Position, message: string): string => `${file ?? ''}:${line}: ${message}`;
