/** Tries an alert and a configuration before they are real. Nothing is stored or sent. */
import { useState, type ReactElement } from 'react';
import { useMe } from '../access/use-me.ts';
import { Blank, PageHead, useParameters } from '../shared/page.tsx';
import { TimeField } from '../shared/time-field.tsx';
import { matchersOfLabels } from '../shared/view.ts';
import { Routes } from '../story/routes.tsx';
import { AlertPicker } from './alert-picker.tsx';
import { Candidate } from './candidate.tsx';
import { Messages } from './messages.tsx';
import { useWhatIf } from './use-whatif.ts';
import './lab.css';

/** A configuration contains secrets, so it is neither in the address nor in the browser's storage. */
let keptConfig = '';

/** Accepts one label per line, as well as `{a="b", c="d"}`. */
const inBraces = (text: string): string =>
  `{${text
    .replace(/^\s*\{|\}\s*$/g, '')
    .trim()
    .replace(/,?\s*\n\s*/g, ',')}}`;

export function Lab(): ReactElement {
  const [view, change] = useParameters();
  const [config, setConfig] = useState(keptConfig);
  const mayEdit = useMe().mayAll('edit');
  const [labels, at] = [view.get('labels') ?? '', view.get('at') ?? ''];
  const { data, error, isOutdated } = useWhatIf({ labels: labels.trim() && inBraces(labels), at, config });
  const pick = (picked: Readonly<Record<string, string>>, time = at): void =>
    change({ labels: matchersOfLabels(picked).join('\n'), at: time });
  return (
    <div className="page">
      <PageHead title="Lab" summary="Try an alert or a configuration. Nothing is sent or changed." />
      <div className="lab">
        <section>
          <h2>Alert</h2>
          <div className="card lab-form">
            <label className="field">
              <span>Labels</span>
              <textarea
                className="input mono"
                rows={6}
                spellCheck={false}
                autoCapitalize="off"
                placeholder={'alertname=HighErrorRate\nseverity=critical\nteam=search'}
                value={labels}
                onChange={({ target }) => change({ labels: target.value })}
              />
            </label>
            <label className="field">
              <span>Begins to fire (now, if empty)</span>
              <TimeField value={at} onChange={(time) => change({ at: time })} />
            </label>
            <AlertPicker pick={pick} />
          </div>
        </section>
        {data?.alert ? (
          <>
            <section aria-busy={isOutdated}>
              <h2>
                Routes <span>of the {config.trim() === '' ? 'running' : 'pasted'} configuration</span>
              </h2>
              <div className="card">
                <Routes routing={data.alert.routing} />
              </div>
            </section>
            <section aria-busy={isOutdated}>
              <h2>
                Messages <span>if it fires for a day, alone in its group</span>
              </h2>
              <Messages routes={data.alert.routes} startsAt={data.at} />
            </section>
          </>
        ) : (
          <section className="lab-wide" aria-live="polite">
            <h2>Routes and messages</h2>
            {error !== null ? (
              <Blank title="Cannot try this">{error.message}</Blank>
            ) : data?.errors.length ? (
              <Blank title="The pasted configuration has errors">Correct them below, or clear it.</Blank>
            ) : (
              <Blank title="Who would be notified?">Enter labels, or pick an alert.</Blank>
            )}
          </section>
        )}
      </div>
      {mayEdit && (
        <Candidate
          text={config}
          onChange={(text) => setConfig((keptConfig = text))}
          answer={data}
          isOutdated={isOutdated}
          pick={pick}
        />
      )}
    </div>
  );
}
