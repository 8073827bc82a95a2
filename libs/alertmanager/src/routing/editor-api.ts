/** `GET routing` and `POST routing/preview`, which the console uses to edit contact points, routes and templates. */
import {
  CONTACT_POINT_KEY,
  configurationHash,
  contactPointsIn,
  lintConfiguration,
  maskedSettings,
  receiversIn,
  routedReceivers,
  withMuteTiming,
  withoutIntegrations,
} from '@tocsin/alerting';
import { withTemplates, type CheckedConfiguration } from '@tocsin/alertmanager-core';
import {
  getRouting,
  previewRouting,
  type RoutingPart,
  type RoutingPreview,
  type ShownReceiver,
  type ShownRouting,
} from '@tocsin/api';
import { AppError, orAppError, unexpected } from '@tocsin/kernel';
import { formatDocument, inFile, type DocNode } from '@tocsin/settings';
import { handle, type Call } from '../http/handle.ts';
import { requireAdminApi, type V2Route } from '../http/route.ts';
import { readQuestion } from '../whatif/question.ts';
import { predict } from '../whatif/whatif.ts';
import { partIn, partsIn, withTemplate, withWrittenPart } from './parts.ts';
import { apiOwned, documentIn, requireApiOwned, routingOf, type RoutingDeps } from './routing-request.ts';
import { routingText, writtenRouting } from './routing.ts';

/** Marks the positions in the caller's text. Other lines would refer to a text that the caller has never seen. */
const DRAFT = '\0draft';

export function editorRoutes(deps: RoutingDeps): readonly V2Route[] {
  // Parsing takes a second per megabyte, so each stored or running configuration is parsed once.
  const documents = new WeakMap<object, DocNode>();
  const parsed = (owner: object, config: string): DocNode => {
    const document = documents.get(owner) ?? documentIn(deps, { config });
    documents.set(owner, document);
    return document;
  };
  const read = async ({
    request,
    tenant: { configuration },
  }: Pick<Call<typeof getRouting>, 'request' | 'tenant'>) => {
    const routing = await routingOf(deps, request);
    const isStored = apiOwned(deps, request) !== undefined;
    const rendered = parsed(configuration, configuration.renderedInFull ?? configuration.rendered);
    return { routing, isStored, rendered, document: isStored ? parsed(routing, routing.config) : rendered };
  };

  async function show(call: Call<typeof getRouting>): Promise<ShownRouting> {
    const { request, tenant } = call;
    const { document, isStored, rendered, routing } = await read(call);
    const refusal = orAppError(() => {
      requireApiOwned(deps, request);
      requireAdminApi(deps, request);
    });
    const points = isStored ? contactPointsIn(document) : [];
    return {
      file: isStored ? null : (deps.configurationPath(tenant.tenant) ?? ''),
      isRunning: !isStored || tenant.configuration.hash === configurationHash(routingText(routing)),
      refusal: refusal instanceof AppError ? refusal.message : null,
      parts: partsIn(document, routing.templates),
      contactPoints: points.map((point) => ({
        ...point,
        settings: maskedSettings(point, { areUrlsShown: false }),
        version: deps.routing?.versionOf(point) ?? '',
      })),
      canTestUnsaved: deps.parts.settings.isTestingGivenReceivers === true,
      receivers: receiversOf(tenant.configuration, rendered, new Set(points.map(({ uid }) => uid))),
    };
  }

  async function preview(call: Call<typeof previewRouting>): Promise<RoutingPreview> {
    const { input, request, tenant } = call;
    const { kind, name, text, ...asked } = input.body;
    if ((kind === 'routes') !== (name.trim() === ''))
      throw unexpected('name', kind === 'routes' ? 'no name for the routes' : 'a name', name);
    const { parts } = deps;
    const question = readQuestion(
      { request, input: { body: { ...asked, filter: [] } } },
      parts.settings.matcherMode,
    );
    let part: RoutingPart | undefined;
    const candidate = async (): Promise<CheckedConfiguration> => {
      const { document: before, routing } = await read(call);
      const templates = kind === 'template' ? withTemplate(routing.templates, name, text) : routing.templates;
      let document = before;
      if (kind === 'mute-timing' && text === undefined) document = withMuteTiming(before, name, undefined);
      else if (kind !== 'template')
        document = withWrittenPart(
          before,
          { kind, name },
          inFile(documentIn(deps, { config: text ?? '' }), DRAFT),
        );
      // The receivers are those that run, so no secret, file or environment variable is read for a preview.
      const written = writtenRouting({ ...routing, config: '{}', templates }, parts.readDocument);
      const { problems, route, templateFiles, templateSet, timeIntervals, warnings } =
        await deps.judgeConfiguration(
          { ...written, document: withoutIntegrations(document) },
          { isFromApi: true, readTemplates: () => Promise.resolve([]) },
        );
      if (problems.length > 0)
        throw AppError.invalid(problems.join('\n').replaceAll(' ignoring this template:', ''));
      const { receivers } = withTemplates(tenant.configuration, templateFiles);
      const changed = { ...tenant.configuration, receivers, route, templateSet, timeIntervals };
      const findings = lintConfiguration(changed, document).filter(({ at }) => at.file === DRAFT);
      part = partIn(document, templates, { kind, name });
      return {
        ...changed,
        warnings: [...findings.map(({ at, message }) => `line ${at.line}: ${message}`), ...warnings],
      };
    };
    const answer = await deps.turns.take(call.request, () =>
      predict(parts, call, question, { candidate, namesMutes: true }),
    );
    const errors = answer.errors.map(({ column, file, line, ...error }) =>
      // An error without a path and a file is one in the syntax of the caller's YAML.
      file === DRAFT || (kind === 'template' ? file === name : file === undefined && !error.path)
        ? { ...error, ...(line !== undefined && { line }), ...(column !== undefined && { column }) }
        : error,
    );
    return { ...answer, errors, part: part ?? null };
  }

  return [handle(getRouting, show), handle(previewRouting, preview)];
}

function receiversOf(
  { receivers }: CheckedConfiguration,
  rendered: DocNode,
  editable: ReadonlySet<string>,
): readonly ShownReceiver[] {
  const written = receiversIn(rendered);
  const used = new Set([
    ...routedReceivers(rendered),
    ...receivers.flatMap(({ fallback }) => fallback ?? []),
  ]);
  return receivers.map(({ integrations, name }) => {
    const { node, uids = [] } = written.get(name) ?? {};
    return {
      name,
      isUsed: used.has(name),
      integrations: integrations.map(({ index, integration, place: [list, position] }) => {
        const uid = list === CONTACT_POINT_KEY ? uids[position] : undefined;
        return { integration, index, ...(uid !== undefined && editable.has(uid) && { uid }) };
      }),
      yaml: node === undefined ? '' : formatDocument(node),
    };
  });
}
