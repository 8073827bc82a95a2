import { toast, toastError } from './toast.tsx';

/** Copies a text and says so in a toast. It must be called in response to a click or a key. */
export async function copyText(text: string): Promise<void> {
  try {
    if (isSecureContext) await navigator.clipboard.writeText(text);
    else copyByCommand(text);
    toast('Copied.');
  } catch (error) {
    toastError('Cannot copy', error);
  }
}

/** Many alertmanagers are opened without HTTPS, and then browsers offer only this older way. */
function copyByCommand(text: string): void {
  const fill = (event: ClipboardEvent): void => {
    event.clipboardData?.setData('text/plain', text);
    event.preventDefault();
  };
  document.addEventListener('copy', fill);
  const isCopied = document.execCommand('copy');
  document.removeEventListener('copy', fill);
  if (!isCopied) throw new Error('the browser does not allow it');
}
