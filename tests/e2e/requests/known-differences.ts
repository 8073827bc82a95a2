/** Where we knowingly send something else than Debian's Alertmanager 0.25, with the reason. Nothing else may differ. */
export interface Difference {
  readonly integration: string;
  /** `.body.payload.summary`; '' for the number of requests. */
  readonly path: string;
  readonly theirs: unknown;
  readonly ours: unknown;
}

interface Known {
  /** `*` stands for all integrations. */
  readonly integration: string;
  readonly path: RegExp;
  readonly is?: (theirs: string, ours: string) => boolean;
  readonly why: string;
}

const isCut = (theirs: string, ours: string): boolean =>
  ours.endsWith('…') && theirs.startsWith(ours.slice(0, -1));
const isShorter = (theirs = '', ours = ''): boolean =>
  ours.length < theirs.length && theirs.startsWith(ours.replace(/…$/, ''));
const isEmpty = (theirs = ''): boolean => theirs.trim() === '';

const known: readonly Known[] = [
  {
    integration: 'pagerduty',
    path: /^\.body(?:\.payload\.custom_)?\.?details\.(?:firing|resolved|num_firing|num_resolved)$/,
    why: 'Since 0.28 they are JSON by default.',
  },
  {
    integration: 'pagerduty',
    path: /^\.body(?:\.payload\.custom_)?\.?details\./,
    is: (theirs, ours) => typeof ours !== 'string' || theirs === 'null',
    why: 'Since 0.33 what a text renders to is read as YAML.',
  },
  {
    integration: 'pagerduty',
    path: /^\.body\.payload\.source$/,
    is: (theirs) => theirs === '',
    why: 'PagerDuty refuses an event without a source.',
  },
  {
    integration: 'pagerduty',
    path: /^\.body\.payload\.severity$/,
    is: (theirs, ours) => ours === 'error' || ours === theirs.toLowerCase(),
    why: 'PagerDuty refuses an event with a severity that it does not know.',
  },
  {
    integration: 'slack',
    path: /^\.body\.attachments\.0\.actions\.\d+\.(?:name|value|confirm)$/,
    is: (theirs) => theirs === undefined,
    why: 'When its URL renders to nothing, the rest of a button serves.',
  },
  {
    integration: 'sns',
    path: /^\.body\.(?:Subject|subject_truncated)$/,
    is: (theirs, ours) => ours === 'true' || /[^ -~]|.{100}/.test(theirs),
    why: 'SNS refuses subjects with line breaks or more than 100 characters.',
  },
  { integration: 'pushover', path: /^\.query\.device$/, why: 'Since 0.26 there is such a setting.' },
  {
    integration: 'discord',
    path: /^\.body\.embeds\.0\.(?:title|description)$/,
    is: isCut,
    why: 'Discord refuses titles of more than 256 characters, and messages of more than 4096.',
  },
  {
    integration: 'sns',
    path: /^\.body\.Message$/,
    is: (theirs = '', ours = '') => theirs.startsWith(ours) && theirs.endsWith('\ufffd'),
    why: 'A text message is cut between two characters, not within one.',
  },
  {
    integration: 'sns',
    path: /^\.body\.MessageDeduplicationId$/,
    why: 'SNS would drop the end of an alert as a repetition of its beginning.',
  },
  ...(
    [
      ['pagerduty', /^\.body\.payload\.summary$/],
      ['opsgenie', /^\.body\.message$/],
      ['telegram', /^\.body\.text$/],
      ['discord', /^\.body\.embeds\.0\.title$/],
      ['webex', /^\.body\.markdown$/],
      ['sns', /^\.body\.Message$/],
      ['wechat', /^\.body\.(?:text|markdown)\.content$/],
    ] as const
  ).map(([integration, path]): Known => ({
    integration,
    path,
    is: isEmpty,
    why: 'The service refuses an empty text, so the default one is sent.',
  })),
  {
    integration: 'opsgenie',
    path: /^\.body\.(?:priority|responders\.\d+\.type)$/,
    is: (theirs, ours = '') => ours === '' || ours === theirs.toLowerCase(),
    why: 'Opsgenie refuses an alert with a priority or type that it does not know.',
  },
  {
    integration: 'opsgenie',
    path: /^\.body\.(?:source|entity|(?:tags|actions)\.\d+)$/,
    is: isShorter,
    why: 'Opsgenie refuses texts that are too long.',
  },
  {
    integration: 'pushover',
    path: /^\.query\.priority$/,
    is: (theirs, ours) => !/^-?[012]$/.test(theirs) && /^-?[012]$/.test(ours),
    why: 'Pushover refuses a message with a priority that it does not know.',
  },
  {
    integration: 'pushover',
    path: /^\.query\.retry$/,
    is: (theirs, ours) => Number(theirs) < 30 && ours === '30',
    why: 'Pushover refuses a retry of less than 30 seconds.',
  },
  {
    integration: 'sns',
    path: /^\.body\.[^.]* /,
    is: (_, ours) => ours === undefined,
    why: 'SNS refuses a message with a space in the name of an attribute.',
  },
  {
    integration: 'pushover',
    path: /^\.query\.url_title$/,
    is: isShorter,
    why: 'Pushover refuses titles of more than 100 characters.',
  },
  {
    integration: 'wechat',
    path: /^\.body\.markdown\.content$/,
    is: isShorter,
    why: 'WeCom refuses messages of more than 2048 bytes.',
  },
  {
    integration: 'telegram',
    path: /^\.body\.text$/,
    is: isCut,
    why: 'A text of HTML is cut between two characters, not within `&lt;`.',
  },
  {
    integration: '*',
    path: /^\.(?:body|query)\./,
    is: (theirs = '', ours = '') => {
      const kept = /^([^]*)…(?:<\/\w+>)*\n\nThis message is shortened; [^\n]*$/.exec(ours)?.[1];
      return kept !== undefined && theirs.trimStart().startsWith(kept.trimStart());
    },
    why: 'A message that is too long says that it is shortened, and how many alerts it is about.',
  },
];

export const isKnown = ({ integration, path, theirs, ours }: Difference): boolean =>
  known.some(
    (each) =>
      (each.integration === '*' || each.integration === integration) &&
      each.path.test(path) &&
      each.is?.(theirs as string, ours as string) !== false,
  );

/** What Alertmanager takes, and then fails with at every notification; and settings that it has refused since. */
const refusals: readonly RegExp[] = [
  /must provide either a Target ARN, Topic ARN, or Phone Number/,
  /sns_configs\[0\]\.api_url: /,
  /failed to template /,
  /expected a whole number, found "?\d*\.\d/,
];
export const isKnownRefusal = (refusal: string): boolean => refusals.some((each) => each.test(refusal));
