/**
 * `POST /api/v2/config/validate` checks a configuration with the loader of the server and changes nothing. It
 * reads no files of this machine: error messages could reveal their content to the caller.
 *
 * Parsing YAML takes a second per megabyte and blocks the thread that sends notifications. So the size is limited,
 * one text is parsed at a time, and a pause as long as the parsing follows.
 */
import type { Configuration, RouteNode } from '@tocsin/alertmanager-config';
import type { ConfigurationLoader, TemplateFile } from '@tocsin/alertmanager-core';
import { readFields, validationRequest } from '@tocsin/api';
import { AppError, inErrorForm, unexpected, type HttpRequest, type HttpResponse } from '@tocsin/kernel';
import { bodyText } from '@tocsin/wire';
import { errorsOf, validateBytesMax } from '../common/validation.ts';
import { malformed, ok } from '../http/answer.ts';
import { mediaTypeOf } from '../http/negotiation.ts';
import { parseJson } from '../http/post-body.ts';
import type { HttpApiDeps } from '../http/route.ts';

export async function validateConfiguration(
  { judgeConfiguration: judge, turns }: HttpApiDeps,
  request: HttpRequest,
): Promise<HttpResponse> {
  const { length } = request.body;
  if (length > validateBytesMax) {
    const { facts, message } = unexpected('body', `at most ${validateBytesMax} bytes`, length);
    return inErrorForm(malformed(413, 413, message), facts);
  }
  const text = bodyText(request);
  const { config, templates } =
    mediaTypeOf(request) === 'application/json'
      ? readFields(validationRequest, parseJson('configuration', text))
      : { config: text, templates: [] };
  return turns.take(request, async () => ok(await verdict(judge, config, templates)));
}

async function verdict(
  judge: ConfigurationLoader['judge'],
  text: string,
  templates: readonly TemplateFile[],
): Promise<unknown> {
  try {
    const configuration = await judge(text, {
      isFromApi: true,
      readTemplates: () => Promise.resolve(templates),
    });
    return {
      valid: true,
      errors: [],
      warnings: configuration.warnings,
      notChecked: notChecked(configuration, templates),
      receivers: configuration.receivers.length,
      integrations: configuration.receivers.reduce((sum, { integrations }) => sum + integrations.length, 0),
      routes: routesIn(configuration.route),
      inhibitRules: configuration.inhibitRules.length,
      timeIntervals: configuration.timeIntervals.length,
    };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return { valid: false, errors: errorsOf(error), warnings: [], notChecked: [] };
  }
}

const routesIn = ({ routes }: RouteNode): number => routes.reduce((sum, each) => sum + routesIn(each), 1);

function notChecked({ templates: globs }: Configuration, given: readonly TemplateFile[]): readonly string[] {
  const isWithout = globs.length > 0 && given.length === 0;
  return [
    'files that the configuration names (secrets, certificates, outputs of the event recorder) are not opened',
    'names are not resolved and receivers are not called',
    ...(isWithout
      ? [
          'templates: the files are not read; send their texts as templates in a JSON body to have them checked',
        ]
      : []),
  ];
}
