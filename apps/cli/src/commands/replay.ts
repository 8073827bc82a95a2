/** `tocsin replay`: who would have been notified of past alerts with a changed configuration? */
import {
  formatEpisodes,
  replayedAlertmanager,
  DIFFERENCES,
  replayChange,
} from '@tocsin/alertmanager-features';
import { AppError } from '@tocsin/kernel';
import { onlyWord, type Arguments } from '../arguments.ts';
import { CommandFailure, DifferencesFound, outputOf, printJson, type Command } from '../command.ts';
import { configurationFlags, readForReplay } from '../replay/configuration.ts';
import { withProgress } from '../replay/progress.ts';
import { rulesFlags } from '../replay/prometheus-source.ts';
import { reportFlags, reportOptionsOf } from '../replay/report-flags.ts';
import { reportMarkdown, reportText } from '../replay/report-text.ts';
import { readRunningConfiguration } from '../replay/running-configuration.ts';
import { readRecordings, sourceFlags } from '../replay/source.ts';

export const replay: Command = {
  words: 'FILE',
  summary: 'shows who would have been notified of past alerts with a changed configuration',
  details: [
    'Without another source, the alerts come from the history at --url.',
    'Nothing is sent. docs/guides/replay.md explains the report.',
    'The exit code is 0 without differences, 3 with differences, and 1 if there are no alerts to replay.',
  ],
  flags: {
    against: { doc: 'the configuration to compare with; default: the one that runs at --url' },
    ...sourceFlags,
    ...rulesFlags,
    save: { doc: 'write the alerts to this new file, for --episodes' },
    ...reportFlags,
    'fail-on': {
      default: DIFFERENCES.join(','),
      doc: 'comma-separated list of the differences that give exit code 3, or none',
    },
    ...configurationFlags,
    markdown: { type: 'boolean', doc: 'print the report as Markdown, for a pull request' },
  },
  run: async (args, deps) => {
    const file = onlyWord(args, 'name one configuration file');
    const isJson = outputOf(args) === 'json';
    if (isJson && args.is('markdown')) throw AppError.invalid('--markdown and -o json exclude each other');
    const failing = failOnOf(args);
    const options = reportOptionsOf(args);
    const after = await readForReplay(file, args, deps);
    const against = args.text('against');
    const before = await (against === ''
      ? readRunningConfiguration(args, deps, after)
      : readForReplay(against, args, deps));
    const recordings = await readRecordings(
      args,
      deps,
      Math.max(before.warmUpMs, after.warmUpMs),
      against === '',
    );
    const save = args.text('save');
    const isSaving = save !== '' && recordings.recording.episodes.length > 0;
    if (isSaving && !(await deps.files.createPrivate(save, formatEpisodes(recordings.recording))))
      throw new CommandFailure(`--save ${save}: the file exists already; remove it or choose another name`);
    const { clock, timers } = deps.sources;
    const report = await withProgress(deps, (onProgress) =>
      replayChange({
        alertmanager: replayedAlertmanager,
        before,
        after,
        ...recordings,
        clock,
        timers,
        ...options,
        onProgress,
      }),
    );
    if (isJson) printJson(deps, report);
    else for (const line of (args.is('markdown') ? reportMarkdown : reportText)(report)) deps.print(line);
    if (report.differences.some((kind) => failing.includes(kind))) throw new DifferencesFound();
  },
};

function failOnOf(args: Arguments): readonly string[] {
  const kinds = args
    .text('fail-on')
    .split(',')
    .map((kind) => kind.trim());
  const known: readonly string[] = [...DIFFERENCES, 'none'];
  const odd = kinds.find((kind) => !known.includes(kind));
  if (odd !== undefined) throw AppError.invalid(`--fail-on ${odd}: expected some of ${known.join(', ')}`);
  return kinds;
}
