export * from './grafana/fields.ts';
export * from './grafana/notification-settings.ts';
export * from './grafana/provisioning-format.ts';
export { HARMLESS_FIELDS } from './harmless-fields.ts';
export * from './http-config.ts';
export * from './nodes.ts';
export {
  durationText,
  readBoolean,
  readCount,
  readDuration,
  readDurationText,
  readFile,
  readItems,
  readSecret,
  readSecretUrl,
  readString,
  readStringMap,
  readStrings,
  readText,
  readUrl,
  readWord,
  setField,
  type ConfigurationWarning,
  type ReadingContext,
} from './reading.ts';
export * from './setting.ts';
export { checkHostPort, checkHttpUrl } from './url.ts';
