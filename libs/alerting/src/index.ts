export * from './configuration.ts';
export * from './integrations/integration-config.ts';
export * from './configuration/reading.ts';
export * from './configuration/setting.ts';
export * from './route.ts';
export * from './alert-set.ts';
export * from './replicated-alert.ts';
export * from './flush-order.ts';
export * from './group.ts';
export * from './notification/turn.ts';
export * from './notification/allowance.ts';
export * from './notification/dedup.ts';
export * from './notification/delayed-ends.ts';
export * from './notification/max-alerts.ts';
export * from './notification/missed-alerts.ts';
export * from './notification/suppressed-ends.ts';
export * from './notification/unsent-ends.ts';
export * from './notification/notification-id.ts';
export * from './notification/notification.ts';
export * from './notification/partial-delivery.ts';
export * from './notification/circuit-breaker.ts';
export * from './acks/ack.ts';
export * from './acks/ack-token.ts';
export * from './mask-ack-tokens.ts';
export * from './acks/escalation.ts';
export * from './acks/kept-entry.ts';
export * from './channel-entry.ts';
export * from './record-codec.ts';
export * from './nflog-entry.ts';
export * from './nflog.ts';
export * from './nflog-codec.ts';
export * from './silence.ts';
export * from './silence-codec.ts';
export { silenceReminders } from './silence-reminders.ts';
export * from './silence-change.ts';
export * from './silence-policy.ts';
export * from './silences.ts';
export * from './managed-silences/behaviour.ts';
export * from './managed-silences/recurring.ts';
export * from './managed-silences/schedule.ts';
export type { SilenceQuery } from './silence-listing.ts';
export * from './inhibit.ts';
export * from './mute.ts';
export * from './problems.ts';
export * from './problem-key.ts';
export * from './likely-cause.ts';
export * from './content-hash.ts';
export * from './configuration/index.ts';
export {
  choosesDestination,
  destinationTemplates,
  mentionTemplates,
} from './integrations/destination-settings.ts';
export * from './integrations/index.ts';
export {
  composeConfiguration,
  DEFAULT_CONTACT_POINT,
  provisionedOrganisations,
  templateText,
} from './grafana/provisioning.ts';
export { hasRuleSettings, namedPolicies, ruleErrors } from './grafana/rule-routes.ts';
export { loadUsableParts } from './grafana/usable-parts.ts';
export type { ComposedConfiguration, ProvisioningFile } from './grafana/provisioning.ts';
export { entryOf, itemsOf, nameOf } from './grafana/nodes.ts';
export * from './secrets/masks.ts';
export * from './secrets/new-destinations.ts';
export * from './grafana/edited-contact-points.ts';
export * from './grafana/edited-routing.ts';
export { EXPORTED, exportProvisioning, type ExportedSection } from './grafana/export.ts';
export { lintConfiguration, lintRules } from './lint/lint.ts';
export { ROUTE_ANNOTATION } from '@tocsin/evaluation';
export * from './replay/masked-secrets.ts';
export * from './episodes.ts';
export * from './alert-tally.ts';
export * from './replay/destination.ts';
export * from './replay/episodes-file.ts';
export * from './replay/missing-variables.ts';
export * from './replay/recording.ts';
export * from './replay/alert-samples.ts';
export * from './replay/rule-episodes.ts';
export * from './cells/placement.ts';
export * from './cells/overview.ts';
