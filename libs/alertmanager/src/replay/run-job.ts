/** The part of a replay for the console that runs in a thread of its own. It reads no files and no variables. */
import {
  templateText,
  withMuteTiming,
  withNumberedSecrets,
  type Configuration,
  type Recording,
} from '@tocsin/alerting';
import { checkApiLimits } from '@tocsin/alertmanager-core';
import type { ShownReplay } from '@tocsin/api';
import { AppError } from '@tocsin/kernel';
import { createMatcher, LabelSet, type Matcher } from '@tocsin/model';
import type { DocNode, ReadDocument } from '@tocsin/settings';
import { withTemplate, withWrittenPart } from '../routing/parts.ts';
import { replayChange } from './compare.ts';
import { loadForReplay, type ReplayConfiguration } from './configuration.ts';
import type { ChangeTask, PlainMatchers, PlainRecording, ReplayJob } from './job.ts';
import type { ReplayOptions } from './replay.ts';

interface Seams extends Pick<ReplayOptions, 'clock' | 'timers'> {
  readonly readDocument: ReadDocument;
}

interface Written {
  readonly name: string;
  readonly document: DocNode;
  readonly templates: ReplayJob['templates'];
}

const SECRETS_UNCHECKED = {
  kind: 'destination',
  subject: 'secrets, such as URLs and keys',
  reason:
    'they are not compared: a secret counts as unchanged if its receiver and position are, and else as new',
} as const;

/** Rejects with AppError. */
export async function runReplayJob(job: ReplayJob, seams: Seams): Promise<ShownReplay> {
  const { matcherMode, isNotifyingOnce, settingNumbers, task, templates, timeZone } = job;
  const read = (text: string): DocNode => seams.readDocument(text, { areMergesInOrder: true });
  const load = (
    { name, ...written }: Written,
    restrict = (loaded: Configuration): Configuration => loaded,
  ): Promise<ReplayConfiguration> =>
    loadForReplay({
      name,
      matcherMode,
      isNotifyingOnce,
      readDocument: seams.readDocument,
      written: { ...written, text: name, warnings: [], problems: [], restrict },
    });
  const running = { name: 'the running configuration', document: read(job.rendered), templates };
  const masked = (await load(running)).configuration;
  const numbered = withNumberedSecrets(masked, settingNumbers);
  const before = await load(running, numbered);
  const recording = recordingOf(job.recording);

  const changed = { ...running, name: 'the changed configuration', ...changedIn(running, task, read) };
  const after = await load(changed, numbered);
  const problems = after.configuration.problems.filter((each) => !masked.problems.includes(each));
  if (problems.length > 0) throw AppError.invalid(problems.join('\n'));
  const report = await replayChange({ ...seams, before, after, recording, timeZone, sent: task.sent });
  if (task.change.kind !== 'configuration' || !job.rendered.includes('<secret>')) return report;
  return {
    ...report,
    differences: [...new Set([...report.differences, 'unchecked' as const])],
    unchecked: [...report.unchecked, SECRETS_UNCHECKED],
  };
}

function changedIn(
  { document, templates }: Written,
  { change: { kind, name, text } }: ChangeTask,
  read: (text: string) => DocNode,
): Partial<Written> {
  if (kind === 'template')
    return { templates: withTemplate(templates, name, text && templateText(name, text)) };
  if (kind === 'mute-timing' && text === undefined)
    return { document: withMuteTiming(document, name, undefined) };
  const written = read(text ?? '');
  checkApiLimits(written, []);
  return {
    document: kind === 'configuration' ? written : withWrittenPart(document, { kind, name }, written),
  };
}

const matchersOf = (sets: PlainMatchers): readonly (readonly Matcher[])[] =>
  sets.map((set) => set.map(({ name, type, value }) => createMatcher(name, type, value)));

const recordingOf = ({ episodes, silences, ...rest }: PlainRecording): Recording => ({
  ...rest,
  episodes: episodes.map(({ annotations, labels, ...times }) => ({
    ...times,
    labels: LabelSet.of(labels),
    annotations: annotations && LabelSet.of(annotations),
  })),
  silences: silences.map((each) => ({ ...each, matcherSets: matchersOf(each.matcherSets) })),
});
