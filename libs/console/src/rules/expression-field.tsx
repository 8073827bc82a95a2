/** A text field that highlights, completes and checks PromQL. */
import { autocompletion } from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { bracketMatching, syntaxHighlighting } from '@codemirror/language';
import { EditorView, keymap } from '@codemirror/view';
import { classHighlighter } from '@lezer/highlight';
import { PromQLExtension } from '@prometheus-io/codemirror-promql';
import { useEffect, useEffectEvent, useRef, type ReactElement } from 'react';

/** The content security policy only allows style elements that have the nonce of this document. */
const nonce = document.querySelector<HTMLElement>('meta[property=csp-nonce]')?.nonce ?? '';

export function ExpressionField({
  initial,
  isPromql,
  label,
  metrics,
  onChange,
}: {
  readonly label: string;
  readonly initial: string;
  readonly isPromql: boolean;
  /** The names to offer. They may arrive while somebody types. */
  readonly metrics?: readonly string[] | undefined;
  readonly onChange: (text: string) => void;
}): ReactElement {
  const box = useRef<HTMLDivElement>(null);
  const report = useEffectEvent(onChange);
  const metricNames = useEffectEvent(() => Promise.resolve([...(metrics ?? [])]));
  useEffect(() => {
    if (box.current === null) return undefined;
    // The linter does not know Grafana's variables, such as `$__interval`.
    const promql = new PromQLExtension().activateLinter(!initial.includes('$__'));
    const none = (): Promise<never[]> => Promise.resolve([]);
    const nothing = (): Promise<Record<string, never>> => Promise.resolve({});
    promql.setComplete({
      remote: {
        metricNames: () => metricNames(),
        labelNames: none,
        labelValues: none,
        series: none,
        metricMetadata: nothing,
        flags: nothing,
      },
    });
    const view = new EditorView({
      parent: box.current,
      doc: initial,
      extensions: [
        EditorView.cspNonce.of(nonce),
        EditorView.lineWrapping,
        EditorView.contentAttributes.of({ 'aria-label': label }),
        EditorView.updateListener.of(({ docChanged, state }) => docChanged && report(state.sliceDoc())),
        history(),
        bracketMatching(),
        keymap.of([...defaultKeymap, ...historyKeymap]),
        isPromql
          ? [promql.asExtension(), autocompletion({ icons: false }), syntaxHighlighting(classHighlighter)]
          : [],
      ],
    });
    return () => view.destroy();
  }, [initial, isPromql, label]);
  return <div ref={box} className="input mono rule-expression" />;
}
