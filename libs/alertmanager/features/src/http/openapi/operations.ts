/**
 * @module alertmanager-features/http/openapi/operations
 *
 * The operations outside of `/api/v2/tocsin/`, as the OpenAPI document describes them. `libs/shared/api` declares the others.
 */
import { alertSelection, parametersOf, silenceSelection } from '@tocsin/api';
import {
  badBody,
  badType,
  good,
  json,
  listOf,
  malformed,
  notAcceptable,
  nothing,
  ref,
  refused,
} from './building-blocks.ts';

const alertParameters = parametersOf(alertSelection);
const flag = (name: string, description: string): object => ({
  name,
  in: 'query',
  description,
  schema: { type: 'boolean', default: true },
});
const silenceId = {
  name: 'silenceID',
  in: 'path',
  required: true,
  schema: { type: 'string', format: 'uuid' },
};

export interface Operation {
  readonly responses: Readonly<Record<string, object>>;
  readonly [field: string]: unknown;
}

/** By path below `/api/v2/`, then by method. */
export const operations: Readonly<Record<string, Readonly<Record<string, Operation>>>> = {
  status: {
    GET: {
      operationId: 'getStatus',
      tags: ['general'],
      summary: 'State of this replica and its cluster, and the effective configuration',
      responses: { 200: good('The state.', ref('Status')), 406: notAcceptable },
    },
  },
  receivers: {
    GET: {
      operationId: 'getReceivers',
      tags: ['receiver'],
      summary: 'All receivers, in the order of the configuration',
      parameters: parametersOf({ receiver_matchers: alertSelection.receiver_matchers }),
      responses: { 200: good('The receivers.', listOf(ref('Receiver'))), 400: refused, 406: notAcceptable },
    },
  },
  alerts: {
    GET: {
      operationId: 'getAlerts',
      tags: ['alert'],
      summary: 'Alerts that have not ended, by fingerprint',
      parameters: [...alertParameters, flag('unprocessed', 'Accepted and without effect, as upstream.')],
      responses: { 200: good('The alerts.', listOf(ref('Alert'))), 400: refused, 406: notAcceptable },
    },
    POST: {
      operationId: 'postAlerts',
      tags: ['alert'],
      summary: 'Create, update or resolve alerts',
      description:
        'Good alerts of a batch are taken even if others are not. Then the answer is 400 with one line for each alert that was not taken.',
      requestBody: { required: true, content: json(listOf(ref('PostableAlert'))) },
      responses: {
        200: nothing('All were taken.'),
        400: {
          ...badBody,
          headers: {
            'Tocsin-Rejected-Alerts': {
              description: 'Places in the batch, from 0, of the alerts not taken, in the order of the lines.',
              schema: { type: 'string' },
            },
          },
        },
        415: badType,
        422: malformed,
      },
    },
  },
  'alerts/groups': {
    GET: {
      operationId: 'getAlertGroups',
      tags: ['alertgroup'],
      summary: 'Alerts in the groups in which they are notified',
      parameters: [...alertParameters, flag('muted', 'Show groups that a time interval mutes.')],
      responses: { 200: good('The groups.', listOf(ref('AlertGroup'))), 400: refused, 406: notAcceptable },
    },
  },
  silences: {
    GET: {
      operationId: 'getSilences',
      tags: ['silence'],
      summary: 'Silences: active ones, then pending, then expired',
      parameters: parametersOf(silenceSelection),
      responses: { 200: good('The silences.', listOf(ref('Silence'))), 400: refused, 406: notAcceptable },
    },
    POST: {
      operationId: 'postSilences',
      tags: ['silence'],
      summary: 'Create a silence, or change the one whose id is given',
      requestBody: { required: true, content: json(ref('PostableSilence')) },
      responses: {
        200: good('The id; another one than was given when the change needed a new silence.', {
          type: 'object',
          properties: { silenceID: { type: 'string' } },
          required: ['silenceID'],
        }),
        400: badBody,
        404: good('There is no silence of this id.', ref('Refusal')),
        415: badType,
        422: malformed,
      },
    },
  },
  'silence/{silenceID}': {
    GET: {
      operationId: 'getSilence',
      tags: ['silence'],
      summary: 'One silence',
      parameters: [silenceId],
      responses: {
        200: good('The silence.', ref('Silence')),
        404: nothing('There is none of this id.'),
        406: notAcceptable,
        422: good('The id is no UUID.', ref('Malformed')),
      },
    },
    DELETE: {
      operationId: 'deleteSilence',
      tags: ['silence'],
      summary: 'End a silence now',
      parameters: [silenceId],
      responses: {
        200: nothing('It has ended.'),
        404: nothing('There is none of this id.'),
        406: notAcceptable,
        422: good('The id is no UUID.', ref('Malformed')),
      },
    },
  },
  'config/validate': {
    POST: {
      operationId: 'validateConfiguration',
      tags: ['tocsin'],
      summary: 'What a reload would say of a configuration, without reloading',
      description:
        'The loader of the server judges. Files that the configuration names are not read; templates are checked when their texts are sent.',
      requestBody: {
        required: true,
        content: {
          'application/yaml': { schema: { type: 'string' } },
          'application/x-yaml': { schema: { type: 'string' } },
          'text/yaml': { schema: { type: 'string' } },
          'text/plain': { schema: { type: 'string' } },
          'application/json': { schema: ref('ValidationRequest') },
        },
      },
      responses: {
        200: good('The verdict, good or bad.', ref('Validation')),
        400: nothing('The JSON body is invalid.'),
        413: nothing('The body is too large to be checked.'),
        415: badType,
        503: nothing('Too many checks are waiting; try again later.'),
      },
    },
  },
  'openapi.json': {
    GET: {
      operationId: 'getOpenApi',
      tags: ['tocsin'],
      summary: 'This document',
      responses: { 200: good('The document.', { type: 'object' }), 406: notAcceptable },
    },
  },
};
