/** Test messages and previews of templates. */
import { BODY_BYTES } from '@tocsin/kernel';
import * as v from 'valibot';
import type { Endpoint, TypeOf } from '../endpoint.ts';
import { configurationPart, count, described, givenLabels, text, textUpTo, word } from '../schemas.ts';

const testedIntegration = v.object({
  integration: text,
  index: count,
  status: word(['delivered', 'failed']),
  statusCode: described(count, 'The status that the receiver answered, or 0.'),
  error: text,
  isUnconfirmed: v.exactOptional(described(v.boolean(), 'The message may not have arrived.')),
});
const testedReceiver = v.object({ name: text, integrations: v.array(testedIntegration) });
export type TestedReceiver = TypeOf<typeof testedReceiver>;

export const testReceivers = {
  id: 'testReceivers',
  method: 'POST',
  path: 'receivers/test',
  right: 'edit',
  action: 'receiver.test',
  bodyBytesMax: BODY_BYTES.form,
  summary: 'Sends a test message through a receiver, and returns the outcome of each integration',
  body: v.object({
    receiver: v.optional(described(text, 'The name of a configured receiver.')),
    integration: v.optional(described(text, 'Only integrations of this type, such as slack.')),
    index: v.optional(described(count, 'Only this integration of the type.')),
    receivers: v.optional(
      described(
        configurationPart(v.array(v.unknown())),
        'As in a configuration file. Only where the API owns the routing.',
      ),
    ),
    global: v.optional(
      described(configurationPart(v.unknown()), 'As in a configuration file, for `receivers`.'),
    ),
    alert: v.optional(v.partial(v.object({ labels: givenLabels, annotations: givenLabels }))),
  }),
  output: v.object({ receivers: v.array(testedReceiver) }),
  errors: { 404: 'There is no such receiver or integration.' },
} satisfies Endpoint;

export const renderTemplate = {
  id: 'renderTemplate',
  method: 'POST',
  path: 'templates/render',
  right: 'edit',
  bodyBytesMax: BODY_BYTES.form,
  summary: 'Executes a template with current alerts, or with an example',
  body: v.object({
    template: described(textUpTo(262_144), 'Such as {{ template "slack.default.title" . }}'),
    filter: v.optional(described(v.array(text), 'Matchers of the alerts. Without it, an example is used.')),
    receiver: v.optional(described(text, 'The name that the template sees.')),
  }),
  output: v.object({ text, alerts: count }),
  errors: { 404: 'No alert matches.' },
} satisfies Endpoint;
