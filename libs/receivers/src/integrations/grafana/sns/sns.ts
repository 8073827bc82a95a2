import { sns as schema } from './settings.ts';
import { defineIntegration, type IntegrationDefinition } from '../../../define-integration.ts';
import { publish } from '../../sns/publish.ts';

export const sns: IntegrationDefinition = defineIntegration(schema, (job) => publish(job.settings, job));
