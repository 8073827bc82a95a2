/** `tocsin why`: asks each replica why somebody was, or was not, notified of an alert. */
import { getExplanation, type Arguments as EndpointArguments } from '@tocsin/api';
import { AppError, messageOf } from '@tocsin/kernel';
import { formatMillis, instantOf } from '@tocsin/model';
import type { Arguments } from '../arguments.ts';
import { call } from '../call-endpoint.ts';
import { outputOf, url as urlFlag, type Command, type CommandDeps } from '../command.ts';
import { matcherWords } from '../matchers.ts';
import { readAt, type LocalClock } from '../why/local-time.ts';
import { mergeStories, type ReplicaAnswer, type ReplicaSilence } from '../why/merge.ts';
import { storyText } from '../why/story-text.ts';

/** Maximum number of replicas in one command. */
const REPLICAS_MAX = 32;

export const why: Command = {
  words: 'MATCHER...',
  summary: 'explains why somebody was, or was not, notified of an alert',
  details: ['Repeat --url for every replica, because each knows only its own decisions.'],
  flags: {
    url: { ...urlFlag, isList: true },
    fingerprint: { type: 'string', doc: 'fingerprint of the alert, instead of matchers' },
    receiver: { type: 'string', doc: 'explain only this receiver' },
    at: { type: 'string', doc: 'a time in the past: RFC 3339, 14:05, or how long ago, such as 15m' },
  },
  run: async (args, deps) => {
    const clock = localClock(deps);
    const query = queryOf(args, clock);
    const urls = [...new Set(args.all('url'))];
    if (urls.length > REPLICAS_MAX)
      throw AppError.invalid(`--url: at most ${REPLICAS_MAX}, found ${urls.length}`);
    const replies = await Promise.all(urls.map((url) => ask(deps, url, query)));
    const answers = replies.filter((reply) => 'explanation' in reply);
    const failures = replies.filter((reply) => 'cause' in reply);
    const [failure] = failures;
    if (answers.length === 0 && failure !== undefined) throw allFailed(failures);
    const unanswered = failures.map(({ url, error }): ReplicaSilence => ({ url, error }));
    const story = mergeStories(answers, unanswered);
    if (outputOf(args) === 'json') return deps.print(JSON.stringify(story));
    for (const line of storyText(story, clock)) deps.print(line);
  },
};

type Question = EndpointArguments<typeof getExplanation>;
type Failure = ReplicaSilence & { readonly cause: AppError };

async function ask(deps: CommandDeps, url: string, query: Question): Promise<ReplicaAnswer | Failure> {
  try {
    return { url, explanation: await call(deps.client(url), getExplanation, query) };
  } catch (cause) {
    if (!(cause instanceof AppError)) throw cause;
    return { url, error: messageOf(cause), cause };
  }
}

/** No replica answered: the error of the first one, with the URLs of all. */
function allFailed(failures: readonly Failure[]): AppError {
  const [first] = failures;
  if (first === undefined || failures.length === 1)
    return first?.cause ?? new AppError('internal', 'nobody was asked');
  const said = failures.map(({ url, error }) => `${url}: ${error}`).join('\n');
  return new AppError(first.cause.code, said, { facts: first.cause.facts });
}

function queryOf(args: Arguments, clock: LocalClock): Question {
  const fingerprint = args.text('fingerprint');
  if ((fingerprint === '') === (args.words.length === 0))
    throw AppError.invalid('name the alert with either MATCHER... or --fingerprint');
  return {
    filter: matcherWords(args.words, 'fallback').map(String),
    fingerprint: fingerprint || undefined,
    receiver: args.flags.get('receiver'),
    at: args.flags.has('at') ? formatMillis(instantOf(readAt(clock, args.text('at')))) : undefined,
  };
}

export const localClock = ({ wall }: CommandDeps): LocalClock => ({
  now: wall(),
  offsetMinutes: (at) => -new Date(at).getTimezoneOffset(),
});
