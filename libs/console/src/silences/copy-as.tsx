import { useState, type ReactElement } from 'react';
import { TextButton } from '../shared/controls.tsx';
import { root } from '../shared/server.ts';
import { curlCommand, tocsinCommand } from './commands.ts';
import type { Draft } from './draft.ts';

const COMMANDS = { tocsin: tocsinCommand, curl: curlCommand } as const;
type Program = keyof typeof COMMANDS;

/** The command is also shown, because browsers offer the clipboard only with TLS and on localhost. */
export function CopyAs({ draft, tenant }: { readonly draft: Draft; readonly tenant: string }): ReactElement {
  const [shown, setShown] = useState<Program>();
  const [copied, setCopied] = useState('');
  const commandOf = (program: Program): string =>
    COMMANDS[program](draft, { url: location.origin + root.slice(0, -1), tenant });
  const copy = async (program: Program): Promise<void> => {
    setShown(program);
    await navigator.clipboard.writeText(commandOf(program));
    setCopied(commandOf(program));
  };
  const button = (program: Program): ReactElement => (
    <TextButton onClick={() => void copy(program).catch(() => setCopied(''))}>{program}</TextButton>
  );
  return (
    <>
      <span className="silence-copy dim not-phone">
        {shown && copied === commandOf(shown) && '✓ copied · '}copy as {button('tocsin')} | {button('curl')}
      </span>
      {shown && <pre className="code">{commandOf(shown)}</pre>}
    </>
  );
}
