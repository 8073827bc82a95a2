/**
 * Finds the tenants. In `--tenants.path`, `TENANT.yml` has the data sources of a tenant, and the folder `TENANT` its rule
 * files. In Grafana's provisioning files, organisation N is tenant N.
 */
import { readdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { fieldAt, orgIdOf } from '@tocsin/config-files';
import { append, AppError, messageOf, withTimeout, type Timers } from '@tocsin/kernel';
import { dataSourceFilesIn, isFolder, provisioningFilesIn, readTextFile, readYaml } from '@tocsin/runtime';
import type { ConfigurationFiles, ConfigurationSource, TenantList } from '@tocsin/scheduler-service';
import { Field, type VariableLookup } from '@tocsin/settings';
import { configurationFiles, textOf } from './rule-files.ts';

/** Hidden files are ignored, because editors and Kubernetes create them. */
const YAML_FILE = /^([^.].*)\.ya?ml$/;

/** A read that hangs, as on a network drive, must not block the other tenants. A busy process needs the long limit. */
const READ_MAX_MS = 60_000;
/** A read needs many passes of the event loop, and these get long as soon as the first tenants evaluate their rules. */
const READS_AT_ONCE = 64;

interface Flags {
  readonly tenantsPath: string;
  readonly tenantsLimitsFile: string;
  readonly provisioningPath: string;
}

interface TenantPaths {
  readonly own: string | undefined;
  readonly grafanaSources: readonly string[];
  readonly provisioning: readonly string[];
}

export class TenantFolder {
  readonly #flags: Flags;
  readonly #variables: VariableLookup;
  readonly #timers: Timers;
  /** The organisations in each file when it was last valid. They keep their rules while it is broken. */
  readonly #organisations = new Map<string, { readonly text: string; readonly names: ReadonlySet<string> }>();
  readonly #reading: Promise<unknown>[] = Array.from({ length: READS_AT_ONCE }, () => Promise.resolve());

  constructor(flags: Flags, variables: VariableLookup, timers: Timers) {
    this.#timers = timers;
    this.#flags = flags;
    this.#variables = variables;
  }

  async list(): Promise<TenantList> {
    const { provisioningPath: grafana, tenantsLimitsFile, tenantsPath } = this.#flags;
    const errors: string[] = [];
    const own = new Map<string, string>();
    for (const name of await namesIn(tenantsPath)) {
      const tenant = YAML_FILE.exec(name)?.[1];
      const file = join(tenantsPath, name);
      if (tenant === undefined || resolve(file) === resolve(tenantsLimitsFile)) continue;
      if (own.has(tenant)) errors.push(`${file}: ignored, because ${own.get(tenant)} has the same tenant`);
      else own.set(tenant, file);
    }
    const [sources, rules] = [
      await this.#byOrganisation(grafana === '' ? [] : await dataSourceFilesIn(grafana), errors),
      await this.#byOrganisation(grafana === '' ? [] : await provisioningFilesIn(grafana), errors),
    ];
    const tenants = new Map<string, ConfigurationSource>();
    for (const tenant of new Set([...own.keys(), ...sources.keys(), ...rules.keys()])) {
      const paths = {
        own: own.get(tenant),
        grafanaSources: sources.get(tenant) ?? [],
        provisioning: rules.get(tenant) ?? [],
      };
      tenants.set(tenant, { load: () => this.#queued(() => filesOf(join(tenantsPath, tenant), paths)) });
    }
    const limits =
      tenantsLimitsFile === ''
        ? undefined
        : { file: tenantsLimitsFile, text: await readTextFile(tenantsLimitsFile) };
    return { tenants, errors, limits };
  }

  /** Returns the content of all files, to notice changes. */
  async contents(): Promise<unknown> {
    const { limits, errors, tenants } = await this.list();
    const files = [...tenants].map(async ([name, each]) => [name, await each.load().catch(messageOf)]);
    return [limits, errors, await Promise.all(files)];
  }

  /** Only a few tenants are read at once, so that thousands of them need few file descriptors. */
  #queued<T>(read: () => Promise<T>): Promise<T> {
    const done = Promise.resolve(this.#reading.shift()).then(() =>
      withTimeout(this.#timers, READ_MAX_MS, 'folder of the tenant', read()),
    );
    this.#reading.push(done.catch(() => undefined));
    return done;
  }

  async #byOrganisation(files: readonly string[], errors: string[]): Promise<Map<string, string[]>> {
    const found = new Map<string, string[]>();
    for (const file of files) {
      try {
        const text = await readTextFile(file);
        if (this.#organisations.get(file)?.text !== text)
          this.#organisations.set(file, { text, names: this.#organisationsIn(text) });
      } catch (cause) {
        errors.push(`${file}: ${messageOf(cause)}`);
      }
      for (const name of this.#organisations.get(file)?.names ?? []) append(found, name, file);
    }
    return found;
  }

  #organisationsIn(text: string): ReadonlySet<string> {
    const root = Field.root(readYaml(text));
    const items = ['datasources', 'groups', 'deleteRules'].flatMap((name) => {
      const section = root.isNull ? undefined : fieldAt(root, name);
      return section === undefined || section.isNull ? [] : (section.items() ?? []);
    });
    const names = new Set(items.map((item) => String(orgIdOf(item, this.#variables))));
    if (names.size === 0) root.errors.throwIfAny();
    return names;
  }
}

async function filesOf(folder: string, paths: TenantPaths): Promise<ConfigurationFiles> {
  const names = (await isFolder(folder)) ? await namesIn(folder) : [];
  const ruleFiles = names.filter((name) => YAML_FILE.test(name)).map((name) => join(folder, name));
  const sourceFiles = paths.own === undefined ? paths.grafanaSources : [paths.own];
  const withText = async (file: string): Promise<ConfigurationFiles['provisioning'][number]> => ({
    file,
    text: await textOf(file),
  });
  return {
    dataSources: await Promise.all(
      sourceFiles.map(async (file) => ({ file, text: await readTextFile(file) })),
    ),
    rules: await Promise.all(ruleFiles.map(async (file) => ({ ...(await withText(file)), dataSource: '' }))),
    provisioning: await Promise.all(paths.provisioning.map(withText)),
  };
}

async function namesIn(folder: string): Promise<readonly string[]> {
  try {
    return (await readdir(folder)).toSorted((a, b) => (a < b ? -1 : 1));
  } catch (cause) {
    throw new AppError('not-found', `--tenants.path: cannot read the folder ${folder}: ${messageOf(cause)}`, {
      cause,
    });
  }
}

/** With tenants, Grafana's files belong to them, and the default tenant needs data sources only if it has rules. */
export function filesOfDefaultTenant(flags: Parameters<typeof configurationFiles>[0]): ConfigurationSource {
  const source = configurationFiles({ ...flags, provisioningPath: '' });
  return {
    load: () =>
      source.load().catch((cause: unknown) => {
        if (flags.rules.length > 0 || !(cause instanceof AppError) || cause.code !== 'not-found') throw cause;
        return { dataSources: [], rules: [], provisioning: [] };
      }),
  };
}
