/**
 * @module alertmanager-features/routing/mimir-api
 *
 * The API with which mimirtool, cortextool and Grafana read and replace a whole Alertmanager configuration, and the
 * paths at which Mimir serves API v2.
 *
 * Mimir and Prometheus Alertmanager use the same paths for different things, and Grafana refuses a data source that
 * answers like both. So Mimir's complete layout is below `/mimir`, and the root has all of it that is unambiguous.
 */
import { checkApiLimits } from '@tocsin/alertmanager-core';
import { text, MIMIR_CONFIGURATION_PATH, type Answer } from '@tocsin/http-handlers';
import { AppError, type HttpRequest, type HttpResponse, type RouteAccess } from '@tocsin/kernel';
import {
  Field,
  formatDocument,
  formatYaml,
  DocumentErrors,
  requireDocumentLimits,
  type DocNode,
} from '@tocsin/settings';
import { bodyText, userOf } from '@tocsin/wire';
import { withMasks, withoutMasks } from './secrets/masks.ts';
import { requireAdminApi, type OtherRoute } from '../http/route.ts';
import { mayReadSecrets, recordSecretsRead, requireKnownDestinations } from './reading-secrets.ts';
import {
  apiOwned,
  changing,
  documentIn,
  ifLoaded,
  readLatest,
  knownDocuments,
  requireApiOwned,
  routingOf,
  statusOf,
  withoutLines,
  type RoutingDeps,
} from './routing-request.ts';
import type { Routing } from './routing.ts';

/** mimirtool only shows the first line. */
const failure = (status: number, message: string): HttpResponse =>
  text(status, `${message.replaceAll('\n', '; ')}\n`);

export function mimirRoutes(deps: RoutingDeps): readonly OtherRoute[] {
  const route = (
    method: string,
    access: RouteAccess,
    answer: (request: HttpRequest) => Answer,
  ): OtherRoute => ({
    method,
    path: MIMIR_CONFIGURATION_PATH,
    ...access,
    answer: async (request) => {
      try {
        if (method !== 'GET' || apiOwned(deps, request) !== undefined) requireAdminApi(deps, request);
        if (method === 'GET') await readLatest(deps, request);
        return ifLoaded(deps, request, await answer(request), failure);
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        return failure(statusOf(error), error.message);
      }
    },
  });
  /** Records the running configurations, because their secrets are masked. */
  const audited = async (request: HttpRequest, change: () => Promise<void>): Promise<void> => {
    const running = (): string | undefined => deps.findTenant(request)?.configuration.rendered;
    const before = running();
    await change();
    request.audit?.({ object: 'configuration', before, after: running() });
  };
  return [
    route('GET', { right: 'edit' }, async (request) => {
      if (deps.configurationPath(deps.tenantNameOf(request)) === undefined)
        throw new AppError('not-found', 'alertmanager storage object not found');
      const routing = await routingOf(deps, request);
      let { config } = routing;
      if (apiOwned(deps, request) !== undefined) {
        if (mayReadSecrets(deps, request))
          recordSecretsRead(deps, request, 'configuration.read', 'configuration');
        // This also removes the comments, in which people keep former secrets.
        else config = formatDocument(withMasks(documentIn(deps, routing)));
      }
      const files = new Map(routing.templates.map((template) => [template.name, template.text]));
      return {
        status: 200,
        headers: { 'Content-Type': 'application/yaml', 'Cache-Control': 'no-store' },
        body: formatYaml({ template_files: files, alertmanager_config: config }),
      };
    }),
    route('POST', changing('configuration.save'), async (request) => {
      const [routing, tenant] = [requireApiOwned(deps, request), deps.tenantNameOf(request)];
      const body = bodyText(request);
      routing.checkLimits(tenant, body);
      const uploaded = readUpload(deps.parts.readDocument(body));
      await audited(request, () => save(deps, request, uploaded));
      const warnings = deps.findTenant(request)?.configuration.warnings ?? [];
      return text(201, warnings.map((line) => `warning: ${line}\n`).join(''));
    }),
    route('DELETE', changing('configuration.delete'), async (request) => {
      const routing = requireApiOwned(deps, request);
      await audited(request, () => routing.reset(deps.tenantNameOf(request), userOf(request)));
      return text(200, '');
    }),
  ];
}

/** Stores the upload with the secrets that its masks stand for. Rejects with AppError. */
async function save(deps: RoutingDeps, request: HttpRequest, uploaded: Routing): Promise<void> {
  const given = documentIn(deps, uploaded);
  checkApiLimits(given, uploaded.templates);
  let isRewritten = false;
  const plan = async (current: Routing): Promise<Routing> => {
    const stored = documentIn(deps, current);
    const next = withoutMasks(given, stored);
    if (next !== given || !mayReadSecrets(deps, request))
      requireKnownDestinations(deps, request, {
        next,
        given,
        known: await knownDocuments(deps, request, stored),
      });
    if (next === given) return uploaded;
    isRewritten = true;
    const config = formatDocument(next);
    // The stored text has comments.
    return { ...uploaded, config: config === formatDocument(stored) ? current.config : config };
  };
  try {
    await requireApiOwned(deps, request).edit(deps.tenantNameOf(request), userOf(request), plan);
  } catch (error) {
    if (!isRewritten || !(error instanceof AppError) || error.code !== 'invalid') throw error;
    throw AppError.invalid(withoutLines(error));
  }
}

/** Unknown fields are ignored, because Grafana adds some. Throws AppError `invalid`. */
function readUpload(body: DocNode): Routing {
  // Its two fields contain whole files, which are checked when they have been parsed.
  requireDocumentLimits(body, ([name]) =>
    name === 'alertmanager_config' || name === 'template_files' ? Infinity : undefined,
  );
  const errors = new DocumentErrors();
  const root = Field.root(body, errors);
  const fields = new Map(root.entries()?.map(([key, field]) => [key, field]));
  const config = fields.get('alertmanager_config')?.string() ?? '';
  if (config.trim() === '' && errors.list.length === 0)
    root.fail('alertmanager_config: expected the text of a configuration, found nothing');
  const templates = (fields.get('template_files')?.entries() ?? []).map(([name, field]) => ({
    name,
    text: field.string() ?? '',
  }));
  errors.throwIfAny();
  return { config, templates, withoutProvenance: [] };
}
