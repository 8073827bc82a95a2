/**
 * @module receivers/integrations/sns
 *
 * Publishes to Amazon's Simple Notification Service.
 */
import { sns as schema } from '../settings.gen.ts';
import { defineIntegration, type IntegrationDefinition } from '../../define-integration.ts';
import { publish } from './publish.ts';

export const sns: IntegrationDefinition = defineIntegration(schema, (job) => publish(job.settings, job));
