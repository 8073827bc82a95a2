/** Returns undefined for text that is not JSON, such as a damaged line of a store. */
export function jsonOrUndefined(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
