/**
 * The API owns the routing of the demo, so that people can edit it in the console. The demo still
 * writes alertmanager.yml from the shop's routes and my-routes.yml. It stores that file again after each change, but
 * only until somebody has saved in the console, because their work would be lost.
 */
import { readYaml } from '@tocsin/runtime';
import { jsonOf } from '@tocsin/settings';
import { FILE_NOTE } from './own-files.ts';

export const CONFIGURATION_PATH = '/mimir/api/v1/alerts';

/** `answer` is that of `CONFIGURATION_PATH`. An edit of routes or contact points removes the comment of the file. */
export function storedState(answer: string, file: string): 'current' | 'outdated' | 'edited' {
  const stored = jsonOf(readYaml(answer)) as { alertmanager_config: string; template_files: object };
  if (!stored.alertmanager_config.startsWith(FILE_NOTE) || Object.keys(stored.template_files).length > 0)
    return 'edited';
  return stored.alertmanager_config === file ? 'current' : 'outdated';
}
