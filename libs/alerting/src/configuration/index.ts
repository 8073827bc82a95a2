export { CONTACT_POINT_KEY } from './contact-point.ts';
export { configurationHash, loadConfiguration, type LoadOptions } from './load.ts';
export {
  asList,
  asMap,
  filesIn,
  Secret,
  toJson,
  withFileContents,
  type Setting,
  type SettingMap,
} from './setting.ts';
export { httpConfigJson, httpConfigKeys, loadHttpConfig } from './http-config.ts';
