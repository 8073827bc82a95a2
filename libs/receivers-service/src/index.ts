export { outboundSettings, ownMailServer } from './outbound-settings.ts';
export { startReceivers, type Receivers, type ReceiversParts } from './receivers.ts';
export { JsonSettings } from './json-settings.ts';
export { settingsMistake } from './settings-mistake.ts';
export { settingsWarnings } from './settings-warnings.ts';
export { httpPoster } from './http/http-poster.ts';
export { HttpSender } from './http/http-sender.ts';
export { readHttpConfig, type HttpConfig } from './http/http-config.ts';
export { buildMessage } from './build-message.ts';
