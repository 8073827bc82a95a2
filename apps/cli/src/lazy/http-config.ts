import { loadHttpConfig } from '@tocsin/config-files';
import { readHttpConfig, type HttpConfig } from '@tocsin/http-client';
import { readYaml } from '@tocsin/runtime';
import { JsonSettings } from '@tocsin/settings';

/** What `--http.config.file` says; `folder`: where it is. Throws AppError. */
export function httpConfigOf(
  text: string,
  folder: string,
  environment: (name: string) => string | undefined,
): HttpConfig {
  const config = loadHttpConfig(readYaml(text), folder);
  return readHttpConfig(JsonSettings.of(config, ''), { environment });
}
