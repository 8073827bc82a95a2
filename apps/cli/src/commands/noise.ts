/** `tocsin noise`: what wakes people, and what would help? */
import { analyseNoise, noiseWarmUpMs, replayedAlertmanager } from '@tocsin/alertmanager-features';
import { AppError } from '@tocsin/kernel';
import { outputOf, printJson, type Command } from '../command.ts';
import { configurationFlags, readForReplay } from '../replay/configuration.ts';
import { noiseText } from '../replay/noise-text.ts';
import { withProgress } from '../replay/progress.ts';
import { reportFlags, reportOptionsOf } from '../replay/report-flags.ts';
import { readRunningConfiguration } from '../replay/running-configuration.ts';
import { readRecordings, sourceFlags } from '../replay/source.ts';

export const noise: Command = {
  words: '[FILE]',
  summary: 'shows which past alerts interrupt people most, and which settings would help',
  details: [
    'The messages are replayed with FILE, or else with the configuration that runs at --url.',
    'Without another source, the alerts come from the history at --url.',
    'Nothing is sent or changed. docs/guides/noise.md explains the report.',
  ],
  flags: {
    ...sourceFlags,
    ...reportFlags,
    'team-label': { default: 'team', doc: 'the label that names the team of an alert' },
    remedies: { default: '5', doc: 'try remedies for this many rules, each in one route; 0 is fastest' },
    ...configurationFlags,
  },
  run: async (args, deps) => {
    const [file] = args.words;
    const isJson = outputOf(args) === 'json';
    const options = reportOptionsOf(args);
    const remedies = args.text('remedies');
    if (!/^\d+$/.test(remedies))
      throw AppError.invalid(`--remedies ${remedies}: expected a number such as 5`);
    const configuration = await (file === undefined
      ? readRunningConfiguration(args, deps)
      : readForReplay(file, args, deps));
    const recordings = await readRecordings(args, deps, noiseWarmUpMs(configuration), file === undefined);
    const { clock, timers } = deps.sources;
    const report = await withProgress(deps, (onProgress) =>
      analyseNoise({
        alertmanager: replayedAlertmanager,
        configuration,
        ...recordings,
        ...options,
        clock,
        timers,
        onProgress,
        teamLabel: args.text('team-label'),
        remediesFor: Number(remedies),
      }),
    );
    if (isJson) printJson(deps, report);
    else for (const line of noiseText(report)) deps.print(line);
  },
};
