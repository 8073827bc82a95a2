/** Loads configurations again: all of them at a reload, or only those that were edited. One load runs at a time. */
import { AppError, messageOf } from '@tocsin/kernel';
import type { AlertRelabelling } from '../alerts/alert-relabelling.ts';
import type { ConfigurationLoader } from './configuration-loader.ts';
import type { AlertmanagerParts } from '../parts.ts';
import type { Tenants } from '../tenants/tenants.ts';

interface Deps {
  readonly parts: AlertmanagerParts;
  readonly loader: ConfigurationLoader;
  readonly relabelling: AlertRelabelling;
  readonly tenants: Tenants;
  readonly onReloaded: (isFull: boolean) => void;
}

export function reloads({ loader, onReloaded, parts, relabelling, tenants }: Deps): {
  readonly reload: () => Promise<void>;
  readonly reloadEdited: () => Promise<void>;
} {
  const reloadDefault = async (): Promise<readonly string[]> => {
    const next = await loader.load();
    await tenants.reloadDefault(next);
    parts.logger.info('Completed loading of configuration file');
    return next.brokenParts;
  };
  // An invalid file does not keep the others from being loaded. All errors are reported at the end.
  const reloadAll = async (): Promise<void> => {
    const done = await Promise.allSettled([reloadDefault(), tenants.load(), relabelling.load()]);
    onReloaded(true);
    const errors = done.flatMap((each) =>
      each.status === 'fulfilled' ? (each.value ?? []) : [messageOf(each.reason)],
    );
    if (errors.length > 0) throw AppError.invalid(errors.join('\n'));
  };
  let isFullReloadDue = false;
  const reloadDue = serialised(async () => {
    const changed = parts.edits?.takeChanged() ?? [];
    const isFull = isFullReloadDue;
    isFullReloadDue = false;
    // An edit must take effect even if a full reload fails because of the files of others.
    for (const name of changed) {
      if (name !== '') await tenants.update(name, parts.edits?.sourceOf(name));
      else if (!isFull) await reloadDefault().catch(() => undefined);
    }
    if (isFull) await reloadAll();
    else onReloaded(false);
  });
  return {
    reload: () => {
      isFullReloadDue = true;
      return reloadDue();
    },
    // The code that loads a configuration reports its errors.
    reloadEdited: () => reloadDue().catch(() => undefined),
  };
}

/** Allows one run at a time. Calls during a run share the next one. */
function serialised(run: () => Promise<void>): () => Promise<void> {
  let current: Promise<void> | undefined;
  let next: Promise<void> | undefined;
  return () => {
    if (current === undefined) return (current = run().finally(() => (current = undefined)));
    return (next ??= current
      .catch(() => undefined)
      .then(() => {
        next = undefined;
        return (current = run().finally(() => (current = undefined)));
      }));
  };
}
