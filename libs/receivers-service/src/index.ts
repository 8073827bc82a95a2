export { firewallOptionsOf, outboundSettings, ownMailServer } from './outbound-settings.ts';
export { startReceivers, type Receivers, type ReceiversParts } from './receivers.ts';
export { settingsError } from './settings-error.ts';
export { settingsWarnings } from './settings-warnings.ts';
export { buildMessage } from './build-message.ts';
