import { useEffect, useRef, type KeyboardEvent, type ReactElement } from 'react';
import { useKeys } from '../shared/keys.ts';
import { useView } from '../shared/use-view.ts';
import { isMatcher, matchersOf, searchText } from '../shared/view.ts';

/** Words filter while they are typed. Matchers apply with Enter, because half of one means something else. */
export function Search(): ReactElement {
  const [view, change] = useView();
  const field = useRef<HTMLInputElement>(null);
  useEffect(() => {
    if (field.current !== null) field.current.value = searchText(field.current.value, view.words);
  }, [view.words]);
  useKeys({ '/': () => field.current?.focus() });
  const onKeyDown = (event: KeyboardEvent<HTMLInputElement>): void => {
    const input = event.currentTarget;
    if (event.key === 'Escape') {
      input.value = '';
      if (view.words !== '') change({ words: '' });
      input.blur();
    }
    if (event.key !== 'Enter' || !isMatcher(input.value)) return;
    change({ filters: [...new Set([...view.filters, ...matchersOf(input.value)])], words: '' });
    input.value = '';
  };
  return (
    <search className="find">
      <input
        ref={field}
        type="search"
        aria-label="Search or filter"
        placeholder="Search, or filter like team=search"
        defaultValue={view.words}
        autoComplete="off"
        spellCheck={false}
        onKeyDown={onKeyDown}
        onChange={({ currentTarget: { value } }) => change({ words: isMatcher(value) ? '' : value.trim() })}
      />
      <kbd aria-hidden="true">/</kbd>
    </search>
  );
}
