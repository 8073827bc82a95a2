/** Chooses where the routing that the API owns is stored, and the key that encrypts it. */
import { join } from 'node:path';
import { ROUTING_STORE_TENANT, type FeatureParts } from '@tocsin/alertmanager-features';
import { AppError, type Logger, type RuleStore } from '@tocsin/kernel';
import { createPrivateFile, secretBox } from '@tocsin/runtime';
import type { SettingValues } from '@tocsin/settings';
import { fileRuleStore, localCopy, nodeDisk, warnOfUnusedEdits } from '@tocsin/storage';
import { newSecret } from '@tocsin/transport';
import { busOf } from './bus.ts';
import { apiOwnedOf } from './check.ts';
import type { settings } from './settings.ts';

type Values = SettingValues<typeof settings>;

/** Rejects with AppError if the key of a folder cannot be read or created. */
export async function editStorage(
  values: Values,
  database: RuleStore | undefined,
  logger: Logger,
): Promise<Pick<FeatureParts, 'routing'>> {
  const { secretKey, secretKeyPrevious, storageEditsPath, storagePath } = values;
  const isApiOwned = apiOwnedOf(values);
  if (isApiOwned === undefined) return {};
  const path = storageEditsPath || join(storagePath, 'edits');
  if (database !== undefined && storageEditsPath === '') {
    await warnOfUnusedEdits(path, logger);
    const box = secretBox(secretKey, secretKeyPrevious);
    return { routing: { store: database, box, copy: localCopy(storagePath, 'routing.json'), isApiOwned } };
  }
  const store = fileRuleStore({ path, logger });
  const box = secretBox(secretKey || (await keyOfFolder(path, store, logger)), secretKeyPrevious);
  const hasPeers = values.clusterPeer.length > 0 || busOf(values) !== undefined || values.cellName !== '';
  return { routing: { store, box, isApiOwned, ...(storageEditsPath === '' && { unshared: { hasPeers } }) } };
}

/** Creates the key at the first start. If several processes start at once, all get the same one. */
export async function keyOfFolder(folder: string, store: RuleStore, logger: Logger): Promise<string> {
  const path = join(folder, 'secret-key');
  // The routing is read first, because a process that has stored one has created the key before.
  const isNeeded = (await store.load(ROUTING_STORE_TENANT, 0)).some(({ isDeleted }) => !isDeleted);
  if (!isNeeded && (await nodeDisk.read(path)) === undefined) {
    await nodeDisk.makeFolder(folder);
    if (await createPrivateFile(path, newSecret()))
      logger.info('Created the key that encrypts the routing; back it up with its folder', { path });
  }
  const key = String((await nodeDisk.read(path)) ?? '').trim();
  if (key !== '') return key;
  throw new AppError(
    'precondition',
    `${path} is missing or empty, so the routing in its folder cannot be decrypted; restore the file, set --security.secret-key, or delete the folder to lose all edits`,
  );
}
