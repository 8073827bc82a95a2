/**
 * @module alertmanager-core/configuration/checked-configuration
 *
 * Turns the text of a configuration file into a configuration that can run. The server uses this at the start
 * and at reloads, and `tocsin check-config` uses it to report the same errors. Errors that would only show
 * when a notification fails are found here: in the file, in templates, and in settings that a receivers
 * replica would refuse. All errors are reported at once.
 */
import {
  CONTACT_POINT_KEY,
  lintConfiguration,
  loadConfiguration,
  loadUsableParts,
  ruleErrors,
  type Configuration,
  warningsOf,
  type LoadOptions,
  type RouteNode,
} from '@tocsin/alertmanager-config';
import type { ConfigurationWarning } from '@tocsin/config-files';
import { AppError, messageOf } from '@tocsin/kernel';
import { goQuote } from '@tocsin/model';
import { DocumentErrors, type DocNode, type DocumentError, type Position } from '@tocsin/settings';
import { DEFAULT_TEMPLATE_SET, type TemplateSet } from '@tocsin/templates';
import { checkApiLimits } from './api-limits.ts';
import { unsupportedSettings, type FeatureSetting } from './feature-settings.ts';
import {
  integrationErrors,
  integrationWarnings,
  withTemplates,
  type IntegrationError,
} from './integration-settings.ts';
import type { AlertmanagerParts } from '../parts.ts';
import { unreadableFiles } from './secret-files.ts';
import {
  writtenText,
  type CheckedConfiguration,
  type TemplateFile,
  type WrittenConfiguration,
} from './written-configuration.ts';

export type { CheckedConfiguration };

export interface ConfigurationSeams extends Pick<
  AlertmanagerParts,
  'readDocument' | 'readTemplates' | 'settingsError' | 'settingsWarnings'
> {
  /** Set for a text that comes from a request. It has to keep the limits of `checkApiLimits`. */
  readonly isFromApi?: boolean;
  /** If absent, secret files are not checked. */
  readonly readSecret?: AlertmanagerParts['readSecret'] | undefined;
  /** The settings that the features honour. If absent, all are accepted. */
  readonly featureSettings?: readonly FeatureSetting[] | undefined;
  /** Throws AppError `invalid` for an invalid section. Absent if the event recorder is disabled. */
  readonly checkEventRecorder?: (section: Configuration['eventRecorder']) => void;
}

/**
 * Rejects with AppError `invalid`, with one line for each error in the message, and the list (`DocumentError`) in
 * `facts.errors`. Less serious problems are in `warnings`.
 *
 * A broken contact point or template of a provisioning file only causes an entry in `brokenParts`.
 */
export async function checkedConfiguration(
  written: WrittenConfiguration,
  options: LoadOptions,
  seams: ConfigurationSeams,
): Promise<CheckedConfiguration> {
  if (typeof written === 'string' || written.provisioned === undefined) return check(written, options, seams);
  return loadUsableParts(written, (usable) => check(usable, options, seams));
}

/** Lets broken contact points keep the version that they have in `running`. */
export const withRunning = (
  written: WrittenConfiguration,
  running: CheckedConfiguration | undefined,
): WrittenConfiguration =>
  typeof written === 'string' || written.provisioned === undefined
    ? written
    : { ...written, provisioned: { ...written.provisioned, before: running?.provisioned } };

async function check(
  written: WrittenConfiguration,
  options: LoadOptions,
  seams: ConfigurationSeams,
): Promise<CheckedConfiguration> {
  const text = writtenText(written);
  const composed = typeof written === 'string' ? undefined : written;
  const document = composed?.document ?? seams.readDocument(text, { areMergesInOrder: true });
  if (seams.isFromApi === true)
    checkApiLimits(
      document,
      await templatesOf(writtenGlobs(document), document, seams, new DocumentErrors()),
    );
  const errors = new DocumentErrors();
  const rules = composed?.provisioned?.rules ?? [];
  const loaded = load(document, text, { ...options, rules }, errors);
  const globs = loaded?.templates ?? writtenGlobs(document);
  const named = await templatesOf(globs, document, seams, errors);
  const own = parseTemplates(DEFAULT_TEMPLATE_SET, named, errors);
  const brokenTemplates = new DocumentErrors();
  const { parsed, set } = parseTemplates(own.set, composed?.templates ?? [], brokenTemplates);
  const configuration =
    loaded && withTemplates(composed?.restrict?.(loaded) ?? loaded, [...own.parsed, ...parsed]);
  const refused = configuration === undefined ? [] : integrationErrors(configuration, seams.settingsError);
  const placeOf = ({ place, receiverIndex }: IntegrationError): Position =>
    positionOf(document, ['receivers', receiverIndex, ...place]);
  if (configuration !== undefined) checkRecorder(configuration, document, seams, errors);
  if (configuration !== undefined && seams.featureSettings !== undefined)
    for (const path of unsupportedSettings(configuration, seams.featureSettings))
      errors.add(
        positionOf(document, path),
        String(path.at(-1)),
        'this build lacks the feature; remove the setting',
      );
  // Contact points in provisioning files are replaced if they cannot deliver anything.
  if (composed?.provisioned !== undefined)
    for (const each of refused)
      if (each.place[0] === CONTACT_POINT_KEY && placeOf(each).file !== undefined)
        errors.add(placeOf(each), '', each.message);
  errors.throwIfAny();
  if (configuration === undefined) throw AppError.invalid('the configuration could not be read');
  // Alertmanager also starts without the file, and it may be created later.
  const unreadable = seams.readSecret && (await unreadableFiles(configuration.receivers, seams.readSecret));
  // Composed configurations have parts that nobody wrote, such as contact points without a route.
  const lint = composed === undefined ? lintConfiguration(configuration, document) : [];
  const unplaced = (messages: readonly string[] = []): ConfigurationWarning[] =>
    messages.map((message) => ({ message }));
  const warnings = warningsOf([
    ...lint.map(({ at, message, path, rule }) => ({ at, message: `${path}: ${message} (${rule})` })),
    ...unplaced(composed?.warnings),
    ...configuration.warningDetails,
    ...refused.map((each) => ({
      at: placeOf(each),
      message: `${each.message}; its notifications fail until this is corrected`,
    })),
    ...unplaced(unreadable?.map((line) => `${line}; notifications fail until it can be read`)),
    ...unplaced(routeLabelWarnings(configuration.route, set)),
    ...(await integrationFindings(configuration, document, seams)),
  ]);
  const brokenParts = [
    ...(composed?.brokenParts ?? []),
    ...brokenTemplates.list.map(
      ({ file = '', line, message }) => `${file}:${line}: ignoring this template: ${message}`,
    ),
    ...ruleErrors(configuration, rules),
  ];
  return {
    ...configuration,
    templateSet: set,
    templateFiles: [...named, ...parsed],
    ...warnings,
    brokenParts,
    ...(composed?.provisioned === undefined ? {} : { provisioned: document }),
  };
}

async function integrationFindings(
  configuration: Configuration,
  document: DocNode,
  { settingsWarnings }: ConfigurationSeams,
): Promise<readonly ConfigurationWarning[]> {
  if (settingsWarnings === undefined) return [];
  const found = await integrationWarnings(configuration, settingsWarnings);
  return found.map(({ receiverIndex, place, message }) => {
    const { file, line, column } = positionOf(document, ['receivers', receiverIndex, ...place]);
    return file === undefined
      ? { at: { line, column }, message }
      : { message: `${file}:${line}: ${message}` };
  });
}

/** Returns undefined if there were errors. */
function load(
  document: DocNode,
  text: string,
  options: LoadOptions,
  errors: DocumentErrors,
): Configuration | undefined {
  try {
    return loadConfiguration(document, text, options);
  } catch (thrown) {
    const listed = thrown instanceof AppError ? thrown.facts['errors'] : undefined;
    if (!Array.isArray(listed)) throw thrown;
    for (const each of listed as readonly DocumentError[]) errors.add(each, each.path, each.message);
    return undefined;
  }
}

/** Reads `templates:` from a configuration that has errors elsewhere. */
function writtenGlobs(document: DocNode): readonly string[] {
  const list = nodeAt(document, ['templates']);
  if (list?.kind !== 'list') return [];
  return list.items.flatMap((item) => (item.kind === 'scalar' ? [item.text] : []));
}

async function templatesOf(
  globs: readonly string[],
  document: DocNode,
  seams: ConfigurationSeams,
  errors: DocumentErrors,
): Promise<readonly TemplateFile[]> {
  if (globs.length === 0) return [];
  try {
    return await seams.readTemplates(globs);
  } catch (thrown) {
    if (!(thrown instanceof AppError)) throw thrown;
    errors.add(positionOf(document, ['templates']), 'templates', thrown.message);
    return [];
  }
}

interface ParsedTemplates {
  /** The known templates and those from files. */
  readonly set: TemplateSet;
  /** Files without errors, in their original order. */
  readonly parsed: readonly TemplateFile[];
}

function parseTemplates(
  known: TemplateSet,
  files: readonly TemplateFile[],
  errors: DocumentErrors,
): ParsedTemplates {
  let set = known;
  const parsed: TemplateFile[] = [];
  for (const file of files) {
    try {
      set = set.add(file.name, file.text);
      parsed.push(file);
    } catch (thrown) {
      if (!(thrown instanceof AppError)) throw thrown;
      const { line, column } = thrown.facts;
      // Template columns start at 0, document columns at 1.
      const at = { line: Number(line ?? 1), column: Number(column ?? 0) + 1 };
      errors.add(at, '', thrown.message, file.name);
    }
  }
  return { set, parsed };
}

function checkRecorder(
  { eventRecorder }: Configuration,
  document: DocNode,
  { checkEventRecorder }: ConfigurationSeams,
  errors: DocumentErrors,
): void {
  try {
    checkEventRecorder?.(eventRecorder);
  } catch (thrown) {
    if (!(thrown instanceof AppError)) throw thrown;
    errors.add(positionOf(document, ['event_recorder']), '', thrown.message);
  }
}

/**
 * These are warnings, not errors, because Alertmanager ignores such labels, and a configuration that works
 * there must work here.
 */
function routeLabelWarnings(
  route: RouteNode,
  set: TemplateSet,
  inherited: RouteNode['labels'] = new Map(),
): readonly string[] {
  const own = [...(route.labels ?? [])].flatMap(([name, text]) => {
    if (inherited.get(name) === text) return [];
    try {
      set.compile('', text);
      return [];
    } catch (thrown) {
      return [
        `route ${route.id}: label ${goQuote(name)} cannot be rendered and is ignored: ${messageOf(thrown)}`,
      ];
    }
  });
  return [...own, ...route.routes.flatMap((child) => routeLabelWarnings(child, set, route.labels))];
}

/** Returns the position of the node, or of its closest existing parent. */
function positionOf(document: DocNode, path: readonly (string | number)[]): Position {
  for (let length = path.length; length > 0; length--) {
    const node = nodeAt(document, path.slice(0, length));
    if (node !== undefined) return node;
  }
  return document;
}

function nodeAt(document: DocNode, path: readonly (string | number)[]): DocNode | undefined {
  let node: DocNode | undefined = document;
  for (const step of path) {
    if (node?.kind === 'list' && typeof step === 'number') node = node.items[step];
    else if (node?.kind === 'map') node = node.entries.find(({ key }) => key === step)?.value;
    else return undefined;
  }
  return node;
}
