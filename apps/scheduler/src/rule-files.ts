/** Reads the rule files that are set with flags, at each load.  */
import { join } from 'node:path';
import { AppError, messageOf } from '@tocsin/kernel';
import { dataSourceFilesIn, expandGlob, provisioningFilesIn, readTextFile } from '@tocsin/runtime';
import { parseRulesFlag } from '@tocsin/scheduler-service';
import type {
  ConfigurationFiles,
  ConfigurationSource,
  FileText,
  RuleFileText,
} from '@tocsin/scheduler-service';
import type { SettingValues } from '@tocsin/settings';
import type { settings } from './settings.ts';

type Flags = Pick<SettingValues<typeof settings>, 'datasourceFile' | 'rules' | 'provisioningPath'>;

export function configurationFiles(flags: Flags): ConfigurationSource {
  return {
    load: async () => ({
      dataSources: await readDataSources(flags),
      rules: (await Promise.all(flags.rules.map(readRules))).flat(),
      provisioning: await readProvisioning(flags.provisioningPath),
    }),
  };
}

/** Without a file of our own, the data sources are those of Grafana beside its rules. */
async function readDataSources({
  datasourceFile,
  provisioningPath,
}: Flags): Promise<ConfigurationFiles['dataSources']> {
  try {
    return { file: datasourceFile, text: await readTextFile(datasourceFile) };
  } catch (cause) {
    if (!(cause instanceof AppError) || cause.code !== 'not-found') throw cause;
    const found = provisioningPath === '' ? [] : await dataSourceFilesIn(provisioningPath);
    if (found.length === 0) {
      const searched =
        provisioningPath === '' ? '' : `, and no data sources in ${join(provisioningPath, 'datasources')}`;
      throw new AppError(
        'not-found',
        `${cause.message}${searched}; list your data sources in a file and name it with --datasource.file`,
      );
    }
    return Promise.all(found.map(async (file) => ({ file, text: await readTextFile(file) })));
  }
}

async function readRules(flag: string): Promise<readonly RuleFileText[]> {
  const { dataSource, glob } = parseRulesFlag(flag);
  const files = await expandGlob(glob);
  return Promise.all(files.map(async (file) => ({ file, dataSource, text: await textOf(file) })));
}

async function readProvisioning(folder: string): Promise<ConfigurationFiles['provisioning']> {
  if (folder === '') return [];
  const files = await provisioningFilesIn(folder);
  return Promise.all(files.map(async (file) => ({ file, text: await textOf(file) })));
}

export const textOf = (file: string): Promise<FileText> =>
  readTextFile(file).catch((cause: unknown) => ({ error: messageOf(cause) }));
