/** The routing of a tenant as the API stores it, and the checks that a new version must pass. */
import {
  addressErrors,
  loadConfiguration,
  maskedSecretIn,
  templateText,
  withoutLocalParts,
  type ComposedConfiguration,
  type Configuration,
  type LoadOptions,
} from '@tocsin/alertmanager-config';
import {
  checkApiLimits,
  checkedConfiguration,
  integrationErrors,
  type AlertmanagerParts,
  type TemplateFile,
} from '@tocsin/alertmanager-core';
import { AppError, orAppError } from '@tocsin/kernel';
import type { DocNode, ReadDocument } from '@tocsin/settings';
import type { Exemptions } from './restricted-receivers.ts';

export interface Routing {
  /** The text of an Alertmanager configuration. The paths in its section `templates` are not read. */
  readonly config: string;
  readonly templates: readonly TemplateFile[];
  /** Parts that were written with `X-Disable-Provenance`, such as `templates/slack`. Terraform reads this back. */
  readonly withoutProvenance: readonly string[];
  /** Absent for the default tenant. */
  readonly exemptions?: Exemptions | undefined;
}

export const routingDocument = ({ config }: Pick<Routing, 'config'>, readDocument: ReadDocument): DocNode =>
  readDocument(config, { areMergesInOrder: true });

/** Without templates, this is the text of the imported file, so `alertmanager_config_hash` stays the same. */
export const routingText = ({ config, templates }: Routing): string =>
  [config, ...templates.flatMap(({ name, text }) => [name, text])].join('\n');

/** `file` is the document of `--config.file`, for the default tenant. */
export function writtenRouting(
  routing: Routing,
  readDocument: ReadDocument,
  file?: DocNode,
): ComposedConfiguration {
  return {
    text: routingText(routing),
    document: withoutLocalParts(routingDocument(routing, readDocument), file),
    templates: routing.templates.map(({ name, text }) => ({ name, text: templateText(name, text) })),
    warnings: [],
    brokenParts: [],
  };
}

/**
 * Rejects with AppError `invalid` if `next` cannot be loaded, or has an error that `trusted` does not have.
 *
 * A configuration can send any file or environment variable to a webhook. So `next` may only name those that are
 * already named in `trusted`, which returns the current routing and the operator's file.
 */
export async function checkRouting(
  next: Routing,
  trusted: () => Promise<readonly Routing[]>,
  folder: string,
  parts: AlertmanagerParts,
): Promise<void> {
  const { environment, readDocument, settings, settingsError } = parts;
  const options = { mode: settings.matcherMode, retentionMs: settings.retentionMs, folder };
  const written = writtenRouting(next, readDocument);
  const masked = maskedSecretIn(written.document);
  if (masked !== undefined)
    throw AppError.invalid(
      `line ${masked.line}, column ${masked.column}: expected a secret, found the mask <secret>`,
    );

  const needsOf = (configuration: Configuration): readonly string[] => [
    ...configuration.receivers.flatMap(({ integrations }) =>
      integrations.flatMap(({ files }) => files.map(({ file }) => notAllowed(`the file ${file}`))),
    ),
    ...integrationErrors(configuration, settingsError).map(({ message }) => message),
    ...addressErrors(configuration),
  ];
  let accepted: ReadonlySet<string> | undefined;
  const requireAccepted = async (needs: readonly string[]): Promise<void> => {
    if (needs.length === 0) return;
    accepted ??= new Set(
      (await trusted()).flatMap((routing) => {
        const { configuration, variables } = loaded(
          writtenRouting(routing, readDocument),
          options,
          environment,
        );
        return [...variables, ...(configuration === undefined ? [] : needsOf(configuration))];
      }),
    );
    const added = new Set(needs.filter((need) => accepted?.has(need) !== true));
    if (added.size > 0) throw AppError.invalid([...added].join('\n'));
  };

  checkApiLimits(written.document, written.templates);
  // Variables come first, because an error message could quote their values.
  await requireAccepted(loaded(written, options, undefined).variables);
  const seams = { ...parts, readSecret: undefined };
  const configuration = await checkedConfiguration(written, { ...options, environment }, seams);
  if (configuration.brokenParts.length > 0)
    throw AppError.invalid(configuration.brokenParts.join('\n').replaceAll(' ignoring this template:', ''));
  await requireAccepted(needsOf(configuration));
}

const notAllowed = (what: string): string =>
  `${what} cannot be used through the API; expected the value itself, or a file or variable that the configuration file of this tenant uses`;

/** `variables` has the refusal for each variable that is used. `configuration` is missing if it is invalid. */
function loaded(
  { document }: ComposedConfiguration,
  options: LoadOptions,
  environment: LoadOptions['environment'],
): { readonly configuration?: Configuration; readonly variables: readonly string[] } {
  const variables: string[] = [];
  const recording = (name: string): string | undefined => {
    variables.push(notAllowed(`the environment variable ${name}`));
    return environment?.(name);
  };
  const configuration = orAppError(() =>
    loadConfiguration(document, '', { ...options, environment: recording }),
  );
  return configuration instanceof AppError ? { variables } : { configuration, variables };
}
