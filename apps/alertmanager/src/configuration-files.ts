/** Reads the configurations of all tenants, including Grafana's provisioning files. */
import {
  composeConfiguration,
  provisionedOrganisations,
  type ProvisioningFile,
} from '@tocsin/alertmanager-config';
import type { AlertmanagerParts, TenantSource, WrittenConfiguration } from '@tocsin/alertmanager-core';
import { AppError, messageOf } from '@tocsin/kernel';
import {
  provisioningFilesIn,
  readTextFile,
  readTextFileSync,
  readYaml,
  type WatchedFiles,
} from '@tocsin/runtime';
import type { VariableLookup } from '@tocsin/settings';
import { tenantFolder } from './tenant-folder.ts';

const variables: VariableLookup = {
  env: (name) => process.env[name],
  file: (path) => readTextFileSync(path),
};

/**
 * Adds the provisioning files of organisation N to the configuration of tenant N. Without tenants, only
 * organisation 1 is used, and its configuration is `configFile`.
 */
export function configurationFiles(
  flags: {
    readonly configFile: string;
    readonly provisioningPath: string;
    readonly tenantsPath: string;
    readonly tenantsLimitsFile: string;
  },
  watched: WatchedFiles,
): Pick<AlertmanagerParts, 'readConfiguration' | 'tenants'> {
  const { configFile, provisioningPath, tenantsLimitsFile, tenantsPath } = flags;
  const { tenants } = tenantFolder(tenantsPath, tenantsLimitsFile, watched);
  const readFile = (): Promise<string> => watched.read('configuration', () => readTextFile(configFile));
  if (provisioningPath === '')
    return { readConfiguration: readFile, ...(tenants === undefined ? {} : { tenants }) };
  const readProvisioned = async (): Promise<readonly ProvisioningFile[]> =>
    (await watched.read('provisioning', () => textsIn(provisioningPath))).map(({ file, text }) =>
      parsed(file, text),
    );
  if (tenants !== undefined)
    return {
      readConfiguration: readFile,
      tenants: withProvisioning(tenants, provisioningPath, readProvisioned),
    };
  return {
    async readConfiguration() {
      const base = configFile === '' ? undefined : parsed(configFile, await readFile());
      const files = await readProvisioned();
      const composed = composeConfiguration(files, { orgId: 1, base, variables });
      const others = [...provisionedOrganisations(files, variables)].filter((orgId) => orgId !== 1);
      if (others.length === 0) return composed;
      const warning = `--provisioning.path: organisations ${others.join(', ')} are ignored; they need --tenants.path`;
      return { ...composed, warnings: [...composed.warnings, warning] };
    },
  };
}

function withProvisioning(
  tenants: TenantSource,
  path: string,
  readProvisioned: () => Promise<readonly ProvisioningFile[]>,
): TenantSource {
  return {
    ...tenants,
    async list() {
      const files = await readProvisioned();
      const organisations = new Set([...provisionedOrganisations(files, variables)].map(String));
      const listed = (await tenants.list()).map((file) => {
        if (!organisations.delete(file.tenant)) return file;
        const read = async (): Promise<WrittenConfiguration> => {
          const written = await file.read();
          const base = typeof written === 'string' ? parsed(file.path, written) : undefined;
          return composeConfiguration(files, { orgId: Number(file.tenant), base, variables });
        };
        return { ...file, read };
      });
      const alone = [...organisations].map((tenant) => ({
        tenant,
        path,
        read: () =>
          Promise.resolve().then(() =>
            composeConfiguration(files, { orgId: Number(tenant), base: undefined, variables }),
          ),
      }));
      return [...listed, ...alone];
    },
  };
}

async function textsIn(path: string): Promise<readonly { readonly file: string; readonly text: string }[]> {
  try {
    const files = await provisioningFilesIn(path);
    return await Promise.all(files.map(async (file) => ({ file, text: await readTextFile(file) })));
  } catch (cause) {
    if (cause instanceof AppError) throw cause;
    throw new AppError('not-found', `--provisioning.path=${path}: cannot be read: ${messageOf(cause)}`, {
      cause,
    });
  }
}

function parsed(file: string, text: string): ProvisioningFile {
  try {
    return { file, text, document: readYaml(text) };
  } catch (cause) {
    throw cause instanceof AppError
      ? new AppError(cause.code, `${file}: ${cause.message}`, { cause })
      : cause;
  }
}
