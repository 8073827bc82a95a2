/**
 * Grafana's provisioning API for the notification policy, mute timings and templates, which Terraform uses. The
 * statuses are exactly those of Grafana, because its client treats any other as an error.
 *
 * The console saves through it, too, with two additions. `If-Match` keeps a newer version from being overwritten. And
 * the policy and mute timings may be sent as YAML of a configuration file, because Grafana's format cannot express
 * everything that a route has, such as `labels` or an empty `group_by`.
 */
import {
  muteTimingsIn,
  policyTreeIn,
  withDefaultContactPoint,
  withMuteTiming,
  withPolicyTree,
  withRouteOf,
} from '@tocsin/alertmanager-config';
import { AppError, type HttpRequest, type HttpResponse } from '@tocsin/kernel';
import { goQuote } from '@tocsin/model';
import { documentOf, jsonOf, type DocNode } from '@tocsin/settings';
import { bodyText } from '@tocsin/wire';
import { empty } from '../http/answer.ts';
import { mediaTypeOf } from '../http/negotiation.ts';
import type { OtherRoute } from '../http/route.ts';
import { contactPointRoutes } from './contact-points-api.ts';
import { ignoredFields } from './ignored-fields.ts';
import { partIn, requireVersion, withTemplate, withWrittenPart, type PartName } from './parts.ts';
import {
  changePart,
  documentIn,
  grafanaRoutes,
  json,
  JsonBody,
  provenanceOf,
  reported,
  requireApiOwned,
  routingOf,
  type PartChange,
  type RoutingDeps,
} from './routing-request.ts';
import type { Routing } from './routing.ts';

export const provisioningRoutes = (deps: RoutingDeps): readonly OtherRoute[] => [
  ...contactPointRoutes(deps),
  ...policyRoutes(deps),
  ...collectionRoutes(deps, MUTE_TIMINGS),
  ...collectionRoutes(deps, TEMPLATES),
];

const ROUTES: PartName = { kind: 'routes', name: '' };

const isYaml = (request: HttpRequest): boolean => mediaTypeOf(request) === 'application/yaml';
const yamlOf = (deps: RoutingDeps, request: HttpRequest): DocNode =>
  documentIn(deps, { config: bodyText(request) });

function policyRoutes(deps: RoutingDeps): readonly OtherRoute[] {
  const route = grafanaRoutes(deps, 'policy');
  const replace = (
    request: HttpRequest,
    change: (before: DocNode) => DocNode | Promise<DocNode>,
  ): Promise<void> =>
    changePart(deps, request, async (before) => {
      requireVersion(request, 'the routes', () => partIn(before, [], ROUTES)?.version);
      const document = await change(before);
      return { object: 'policies', document, before: policyTreeIn(before), after: policyTreeIn(document) };
    });
  const original = async (request: HttpRequest): Promise<DocNode> =>
    documentIn(deps, await requireApiOwned(deps, request).original(deps.tenantNameOf(request)));
  return [
    route('GET', '/policies', async (request) => {
      const routing = await routingOf(deps, request);
      const provenance = provenanceOf(deps, request, routing, 'policies');
      return json(200, { ...policyTreeIn(documentIn(deps, routing)), provenance });
    }),
    route('PUT', '/policies', async (request) => {
      let warnings: readonly string[] = [];
      await replace(request, async (before) => {
        if (isYaml(request)) return withWrittenPart(before, ROUTES, yamlOf(deps, request));
        const completed = await withDefaultContactPoint(
          withPolicyTree(before, new JsonBody(request).document),
          () => original(request),
        );
        warnings = completed.warnings;
        return completed.document;
      });
      const given = isYaml(request) ? undefined : new JsonBody(request);
      const ignored =
        given && ignoredFields(given.fields, policyTreeIn(withPolicyTree(documentOf({}), given.document)));
      return json(202, { message: 'policies updated', ...reported(deps, [...warnings, ...(ignored ?? [])]) });
    }),
    // Grafana goes back to a policy that notifies nobody. The route of the file is safer.
    route('DELETE', '/policies', async (request) => {
      const file = await original(request);
      await replace(request, (before) => withRouteOf(before, file));
      return json(202, { message: 'policies reset' });
    }),
  ];
}

/** Parts of the routing that have names. */
interface Collection {
  readonly path: string;
  readonly kind: PartName['kind'];
  readonly list: (document: DocNode, routing: Routing) => readonly { readonly name: string }[];
  /** An undefined body deletes the part. */
  readonly put: (
    name: string,
    body: JsonBody | undefined,
    document: DocNode,
    routing: Routing,
  ) => Pick<PartChange, 'document' | 'templates'>;
  /** Whether POST creates a part. Otherwise PUT does. */
  readonly hasPost: boolean;
}

const MUTE_TIMINGS: Collection = {
  path: 'mute-timings',
  kind: 'mute-timing',
  list: muteTimingsIn,
  put: (name, body, document) => ({ document: withMuteTiming(document, name, body?.document) }),
  hasPost: true,
};

const TEMPLATES: Collection = {
  path: 'templates',
  kind: 'template',
  list: (_, { templates }) => templates.map(({ name, text }) => ({ name, template: text })),
  put: (name, body, _, { templates }) => ({
    templates: withTemplate(templates, name, body?.requiredText('template')),
  }),
  hasPost: false,
};

function collectionRoutes(
  deps: RoutingDeps,
  { hasPost, kind, list, path, put }: Collection,
): readonly OtherRoute[] {
  const route = grafanaRoutes(deps, kind);
  const words = kind.replace('-', ' ');
  const notFound = (name: string): AppError =>
    new AppError('not-found', `there is no ${words} ${goQuote(name)}`);
  const shown = async (request: HttpRequest): Promise<readonly { readonly name: string }[]> => {
    const routing = await routingOf(deps, request);
    return list(documentIn(deps, routing), routing).map((part) => ({
      ...part,
      provenance: provenanceOf(deps, request, routing, `${path}/${part.name}`),
    }));
  };
  const one = async (
    status: number,
    request: HttpRequest,
    name: string,
    body?: JsonBody | DocNode,
  ): Promise<HttpResponse> => {
    const part = (await shown(request)).find((each) => each.name === name);
    if (part === undefined) throw notFound(name);
    return json(status, {
      ...part,
      ...reported(deps, body instanceof JsonBody ? ignoredFields(body.fields, part) : []),
    });
  };
  const change = (request: HttpRequest, name: string, body: JsonBody | DocNode | undefined): Promise<void> =>
    changePart(deps, request, (document, routing) => {
      const part = { kind, name };
      requireVersion(
        request,
        `the ${words} ${goQuote(name)}`,
        () => partIn(document, routing.templates, part)?.version,
      );
      const before = list(document, routing).find((each) => each.name === name);
      if (body !== undefined && !(body instanceof JsonBody))
        return {
          object: `${path}/${name}`,
          before,
          after: jsonOf(body),
          document: withWrittenPart(document, part, body),
        };
      if (request.method === 'POST' && before !== undefined)
        throw new AppError('conflict', `there is a ${words} ${goQuote(name)} already`);
      if (request.method === 'PUT' && before === undefined && hasPost) throw notFound(name);
      return {
        object: `${path}/${name}`,
        before,
        after: body?.fields,
        ...put(name, body, document, routing),
      };
    });
  const create = route('POST', `/${path}`, async (request) => {
    const body = new JsonBody(request);
    const name = body.requiredText('name');
    await change(request, name, body);
    return one(201, request, name, body);
  });
  return [
    route('GET', `/${path}`, async (request) => json(200, await shown(request))),
    ...(hasPost ? [create] : []),
    route('GET', `/${path}/{id:.+}`, (request, name) => one(200, request, name)),
    route('PUT', `/${path}/{id:.+}`, async (request, name) => {
      const body = kind === 'mute-timing' && isYaml(request) ? yamlOf(deps, request) : new JsonBody(request);
      await change(request, name, body);
      return one(202, request, name, body);
    }),
    route('DELETE', `/${path}/{id:.+}`, async (request, name) => {
      await change(request, name, undefined);
      return empty(204);
    }),
  ];
}
