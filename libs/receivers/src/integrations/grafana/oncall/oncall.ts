import { oncall as schema } from './settings.ts';
import { defineIntegration, type IntegrationDefinition } from '../../../define-integration.ts';
import { deliveryOf } from '../../../delivery.ts';
import { postText } from '../../../http/post-json.ts';
import { grafanaBody } from '../webhook/body.ts';

export const oncall: IntegrationDefinition = defineIntegration(schema, async (job) => {
  const { settings, context } = job;
  const answer = await postText(job, settings.url, grafanaBody(job, settings), {
    method: settings.httpMethod,
  });
  return deliveryOf(answer, context.clock.wall());
});
