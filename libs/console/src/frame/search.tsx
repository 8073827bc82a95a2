import { useEffect, useRef, useState, type KeyboardEvent, type ReactElement } from 'react';
import { useKeys } from '../shared/keys.ts';
import { useLabelValues } from '../shared/label-values.ts';
import { useView } from '../shared/use-view.ts';
import {
  isMatcher,
  labelQuestion,
  matcher,
  matchersOf,
  searchText,
  UNSUPPRESSED,
  type View,
} from '../shared/view.ts';
import { formatCount } from '../shared/words.ts';
import { useOptions } from './use-options.tsx';

/**
 * Words filter while they are typed. Matchers apply with Enter, because half of one means something else. `team:`
 * suggests the values of that label. If there are none, as for `db:5432`, Enter searches for the text.
 */
export function Search(): ReactElement {
  const [view, change] = useView();
  const field = useRef<HTMLInputElement>(null);
  const [text, setText] = useState(view.words);
  const [isFocused, setFocused] = useState(false);
  useEffect(() => setText((typed) => searchText(typed, view.words)), [view.words]);
  useKeys({ '/': () => field.current?.focus() });
  const addFilters = (filters: readonly string[], more: Partial<View> = {}): void => {
    setText('');
    change({ filters: [...new Set([...view.filters, ...filters])], words: '', ...more });
  };
  const { name = '', part = '' } = labelQuestion(text) ?? {};
  const values = useLabelValues(isFocused ? name : '', view.filters);
  const options = useOptions(
    // Each value leads to the alerts that its hint counts.
    values.map(({ active, count, inhibited, value }) => ({
      text: value,
      hint:
        active > 0
          ? `${formatCount(active)} firing`
          : `${formatCount(count)} ${inhibited === count ? 'inhibited' : inhibited === 0 ? 'silenced' : 'silenced or inhibited'}`,
      choose: () => addFilters([matcher(name, value)], { ...UNSUPPRESSED, suppressed: active === 0 }),
    })),
    part,
  );
  const onKeyDown = (event: KeyboardEvent<HTMLInputElement>): void => {
    if (event.key === 'Escape') {
      setText('');
      if (view.words !== '') change({ words: '' });
      event.currentTarget.blur();
    }
    if (options.onKey(event) || event.key !== 'Enter') return;
    if (isMatcher(text)) addFilters(matchersOf(text));
    else change({ words: text.trim() });
  };
  const onType = (typed: string): void => {
    setText(typed);
    change({ words: isMatcher(typed) || labelQuestion(typed) ? '' : typed.trim() });
  };
  return (
    <search className="find">
      <input
        {...options.field}
        ref={field}
        aria-label="Search or filter"
        placeholder="Search, or filter by label"
        enterKeyHint="search"
        autoCapitalize="off"
        value={text}
        onKeyDown={onKeyDown}
        onChange={({ target }) => onType(target.value)}
        onFocus={() => setFocused(true)}
        onBlur={() => setFocused(false)}
      />
      <kbd aria-hidden="true">/</kbd>
      {options.list}
    </search>
  );
}
