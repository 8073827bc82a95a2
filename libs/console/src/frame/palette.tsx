/** Ctrl+K finds pages, receivers, rules and actions. */
import { keepPreviousData } from '@tanstack/react-query';
import { getRules } from '@tocsin/api';
import { useState, type ReactElement } from 'react';
import { useLocation } from 'wouter';
import { useMe } from '../access/use-me.ts';
import { Dialog } from '../shared/dialog.tsx';
import { useKeyDown } from '../shared/keys.ts';
import { useReceiverHealth } from '../shared/receiver-health.ts';
import { useEndpoint } from '../shared/queries.ts';
import { hasSchedulers } from '../shared/server.ts';
import { useSettled } from '../shared/use-settled.ts';
import { PLACES } from './places.tsx';
import { useOptions, type Option } from './use-options.tsx';

const ACTIONS = [
  { text: 'Create a silence', address: '/silences?silence=', right: 'respond' },
  { text: 'Test a route', address: '/lab', right: 'view' },
  { text: 'Check a configuration', address: '/lab', right: 'edit' },
  { text: 'Show the running configuration', address: '/cluster/configuration', right: 'view' },
  { text: 'Show the audit trail', address: '/cluster/audit', right: 'administer' },
  { text: 'Show failed notifications', address: '/delivery?outcome=failed', right: 'view' },
  { text: 'Show duplicates', address: '/delivery?outcome=duplicate', right: 'view' },
  { text: 'Show silenced and inhibited problems', address: '/?suppressed=true', right: 'view' },
] as const;

export function Palette(): ReactElement {
  const [isOpen, setOpen] = useState(false);
  useKeyDown((event) => {
    // Leaving the page would discard what was entered in another dialog.
    if (
      event.key !== 'k' ||
      !(event.ctrlKey || event.metaKey) ||
      document.querySelector(':modal:not(.palette)')
    )
      return;
    event.preventDefault();
    setOpen((wasOpen) => !wasOpen);
  });
  return (
    <>
      <button
        type="button"
        className="help palette-button"
        title="Find a page, receiver, rule or action"
        onClick={() => setOpen(true)}
      >
        Ctrl K
      </button>
      {isOpen && <Finder close={() => setOpen(false)} />}
    </>
  );
}

function Finder({ close }: { readonly close: () => void }): ReactElement {
  const [typed, setTyped] = useState('');
  const [, navigate] = useLocation();
  const { may } = useMe();
  const receivers = new Set(useReceiverHealth().data?.receivers.map(({ receiver }) => receiver));
  const search = useSettled(typed.trim());
  const { rules = [] } =
    useEndpoint(
      getRules,
      { search, limit: 100 },
      {
        enabled: hasSchedulers && search !== '',
        placeholderData: keepPreviousData,
        refetchInterval: false,
        meta: { isCostly: true },
      },
    ).data ?? {};
  const option = (text: string, hint: string, address: string): Option => ({
    text,
    hint,
    choose: () => {
      close();
      navigate(address);
    },
  });
  const { field, list, onKey } = useOptions(
    [
      ...PLACES.map(({ key, name, path }) => option(name, `g ${key}`, path)),
      ...ACTIONS.filter(({ right }) => may(right)).map(({ address, text }) =>
        option(text, 'action', address),
      ),
      ...[...receivers].map((name) =>
        option(name, 'receiver', `/delivery?receiver=${encodeURIComponent(name)}`),
      ),
      ...rules.map(({ id, name }) => option(name, 'rule', `/rules/${encodeURIComponent(id)}`)),
    ],
    typed,
  );
  return (
    <Dialog label="Find" className="palette" onClose={close}>
      <input
        {...field}
        className="input"
        aria-label="Find"
        placeholder="Find a page, receiver, rule or action"
        value={typed}
        onChange={({ target }) => setTyped(target.value)}
        onKeyDown={onKey}
      />
      {list ?? <p className="empty">Nothing has this name.</p>}
    </Dialog>
  );
}
