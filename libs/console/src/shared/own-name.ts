/** Without a sign-in, people type their name once, and the browser remembers it. */
const KEY = 'tocsin-name';

export function rememberedName(): string {
  try {
    return localStorage.getItem(KEY) ?? '';
  } catch {
    return '';
  }
}

export function rememberName(name: string): void {
  try {
    localStorage.setItem(KEY, name);
  } catch {
    // The browser forbids storage, so the name is asked for again.
  }
}
