/** Where our receivers knowingly differ from the recorded ones, with the reason. Nothing else may. */
interface Better {
  /** `*`: all. */
  readonly integration: string;
  /** Cases of `failure-matrix`. */
  readonly outcome: string;
  readonly status: 'delivered' | 'retry' | 'failed';
  /** Undefined: as recorded. */
  readonly reason?: string;
  readonly error?: string;
  readonly why: string;
}

const BY_STATUS: readonly (readonly [outcomes: string, status: Better['status'], reason: string])[] = [
  ['304', 'failed', 'other'],
  ['401 403', 'failed', 'authError'],
  ['408 409 422', 'failed', 'clientError'],
  ['429', 'retry', 'rateLimited'],
  ['502 503', 'retry', 'serverError'],
];

/** By the status alone, as all others are. `errorOf` undefined: as recorded. */
const byStatus = (
  integration: string,
  why: string,
  errorOf?: (outcome: string) => string,
): readonly Better[] =>
  BY_STATUS.flatMap(([outcomes, status, reason]) =>
    outcomes.split(' ').map((outcome) => ({
      integration,
      outcome,
      status,
      reason,
      ...(errorOf === undefined ? {} : { error: errorOf(outcome) }),
      why,
    })),
  );

const withAnswer = (outcome: string): string =>
  `unexpected status code ${outcome}${outcome === '304' ? '' : ': {"message":"nope","errors":["e1","e2"]}'}`;

const unreadable = (integration: string): readonly Better[] =>
  [
    ['204', ''],
    ['garbage200', '{garbage'],
  ].map(([outcome = '', text = '']) => ({
    integration,
    outcome,
    status: 'retry',
    reason: 'clientError',
    error: `could not unmarshal JSON response "${text}"`,
    why: 'As all services that answer with JSON: something else has answered, and another attempt may reach them.',
  }));

const better: readonly Better[] = [
  ...['slack', 'rocketchat', 'telegram'].map((integration) => ({
    integration,
    outcome: '204',
    status: 'delivered' as const,
    reason: '',
    error: '',
    why: 'Compatible servers leave out the sign of success. Nobody refused the message, so it is not repeated.',
  })),
  // Alertmanager tries every one of them again and says `Err 401 (401)`.
  ...byStatus('telegram', 'What Telegram refuses it refuses every time; the error says why.', withAnswer),
  ...unreadable('telegram').filter(({ outcome }) => outcome !== '204'),
  ...byStatus(
    'wechat',
    'WeCom answers with 200 in any case: what has another status is not its word on the secret.',
    withAnswer,
  ),
  ...unreadable('wechat'),
  ...byStatus(
    'pagerduty1',
    'Failures of version 1 have a reason in the metrics as those of version 2 have, and 403 stays 403.',
  ),
  {
    integration: 'telegram',
    outcome: 'reset',
    status: 'retry',
    error: 'Post "<redacted>": EOF',
    why: "The URL has the bot's token in it, which Alertmanager logs.",
  },
  {
    integration: '*',
    outcome: '429',
    status: 'retry',
    why: 'A receiver that is asked too often takes the message later, and says when.',
  },
  {
    integration: 'jira',
    outcome: 'reset',
    status: 'retry',
    why: 'A connection that breaks is worth another attempt, as with every other integration.',
  },
  ...['204', 'garbage200'].map((outcome) => ({
    integration: 'jira',
    outcome,
    status: 'retry' as const,
    error: `failed to look up existing issues: the answer has no list of issues: "${outcome === '204' ? '' : '{garbage'}"`,
    why: 'Something between us and Jira has answered, and another attempt may reach it.',
  })),
  {
    integration: 'sns',
    outcome: 'reset',
    status: 'retry',
    error: 'operation error SNS: Publish: Post "<redacted>": EOF',
    why: 'One attempt is one request; the recorded program makes three of each, and tells the URL.',
  },
  ...['535', '550', '551', '553'].map((outcome) => ({
    integration: 'email',
    outcome,
    status: 'failed' as const,
    why: 'A wrong password and an address that is none are the same at the next attempt.',
  })),
];

/** The most particular row. */
export const betterFor = (integration: string, outcome: string): Better | undefined =>
  better.find((row) => row.integration === integration && row.outcome === outcome) ??
  better.find((row) => row.integration === '*' && row.outcome === outcome);
