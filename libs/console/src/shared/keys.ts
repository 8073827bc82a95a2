import { useEffect, useRef } from 'react';

type Actions = Readonly<Record<string, () => void>>;

/** Returns false in fields and dialogs, and together with Ctrl, Alt or Meta. */
const isForPage = ({ altKey, ctrlKey, defaultPrevented, metaKey, target }: KeyboardEvent): boolean =>
  !(ctrlKey || metaKey || altKey || defaultPrevented) &&
  !(
    target instanceof Element &&
    target.closest('input:not([type=checkbox]), textarea, select, dialog, [contenteditable]') !== null
  );

/** Calls the function for a key, except in fields and dialogs, or together with Ctrl, Alt or Meta. */
export function useKeys(actions: Actions): void {
  useEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      const act = Object.hasOwn(actions, event.key) ? actions[event.key] : undefined;
      if (act === undefined || !isForPage(event)) return;
      event.preventDefault();
      act();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  });
}

/** The second key must follow within this time. */
const AFTER_G_MS = 1_500;

/** Calls the function for a key that follows `g`. That key then has no other meaning. */
export function useKeysAfterG(actions: Actions): void {
  const pressedAt = useRef(-Infinity);
  useEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      if (!isForPage(event)) return;
      const isSecond = event.timeStamp - pressedAt.current < AFTER_G_MS;
      pressedAt.current = event.key === 'g' ? event.timeStamp : -Infinity;
      const act = isSecond && Object.hasOwn(actions, event.key) ? actions[event.key] : undefined;
      if (act === undefined) return;
      event.preventDefault();
      act();
    };
    // Capturing listeners are called before those of `useKeys`.
    addEventListener('keydown', onKey, { capture: true });
    return () => removeEventListener('keydown', onKey, { capture: true });
  });
}

/** Focuses the next or the previous element that matches, or the first one if none has the focus. */
export function moveFocus(selector: string, step: 1 | -1): void {
  const all = [...document.querySelectorAll<HTMLElement>(selector)];
  all[Math.max(0, all.findIndex((each) => each === document.activeElement) + step)]?.focus();
}
