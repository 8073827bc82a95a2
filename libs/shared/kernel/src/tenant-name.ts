/**
 * Tenant names follow the rules of Mimir. Such a name needs no escaping in file names, rows of the store or
 * labels.
 */
const TENANT_NAME_BYTES_MAX = 150;
const NAME = /^[A-Za-z0-9!_.*'()-]+$/;
const RULE = `expected 1 to ${TENANT_NAME_BYTES_MAX} letters, digits and ! - _ . * ' ( ), not . or ..`;

/** Returns what is wrong with the name, or undefined if it is valid. The default tenant has an empty name. */
export function tenantNameError(name: string): string | undefined {
  const isName = name.length <= TENANT_NAME_BYTES_MAX && NAME.test(name) && name !== '.' && name !== '..';
  return isName ? undefined : `${JSON.stringify(name.slice(0, TENANT_NAME_BYTES_MAX))}: ${RULE}`;
}
