import { asList, Secret, SECRET_TOKEN, type Setting } from '@tocsin/config-files';
import type { Field } from '@tocsin/settings';
import type { IntegrationSchema } from '../../settings/setting-rows.ts';

const slackSettings = {
  api_url: {
    type: 'url',
    isSecret: true,
    file: 'api_url_file',
    global: 'slack_api_url',
    doc: 'URL of the incoming webhook. Cannot be combined with an app token.',
  },
  app_token: {
    type: 'text',
    isSecret: true,
    file: 'app_token_file',
    global: 'slack_app_token',
    doc: "A Slack app's bot token (`xoxb-…`) with the scope `chat:write`. Messages then go to `app_url`.",
  },
  app_url: {
    type: 'url',
    isNew: true,
    global: 'slack_app_url',
    doc: 'URL for messages with an app token.',
  },
  channel: {
    type: 'text',
    template: 'text',
    doc: 'Channel or person, such as `#ops`, `@ann` or an ID. Webhooks ignore this and use their own channel.',
  },
  username: {
    type: 'text',
    template: 'text',
    default: '{{ template "slack.default.username" . }}',
    doc: 'Sender name of the message.',
  },
  color: {
    type: 'text',
    template: 'text',
    default: '{{ template "slack.default.color" . }}',
    doc: 'Colour of the bar next to the message: `good`, `warning`, `danger` or `#rrggbb`.',
  },
  title: {
    type: 'text',
    template: 'text',
    default: '{{ template "slack.default.title" . }}',
    neverEmpty: ['message_text', 'pretext', 'text', 'fields', 'image_url'],
    doc: 'First line; cut after 1024 characters.',
  },
  title_link: {
    type: 'text',
    template: 'text',
    default: '{{ template "slack.default.titlelink" . }}',
    doc: 'Link for the title.',
  },
  pretext: {
    type: 'text',
    template: 'text',
    default: '{{ template "slack.default.pretext" . }}',
    doc: 'Text above the coloured bar.',
  },
  text: {
    type: 'text',
    template: 'text',
    default: '{{ template "slack.default.text" . }}',
    isBody: true,
    doc: "Text below the title, in Slack's `mrkdwn`.",
  },
  message_text: {
    type: 'text',
    template: 'text',
    isNew: true,
    doc: 'Text above everything else. Mentions like `<!here>` only notify people here.',
  },
  fallback: {
    type: 'text',
    template: 'text',
    default: '{{ template "slack.default.fallback" . }}',
    doc: 'Text for notifications and old clients.',
  },
  callback_id: {
    type: 'text',
    template: 'text',
    default: '{{ template "slack.default.callbackid" . }}',
    doc: 'Sent to your Slack app when somebody uses a button.',
  },
  footer: {
    type: 'text',
    template: 'text',
    default: '{{ template "slack.default.footer" . }}',
    doc: 'Small text at the end.',
  },
  icon_emoji: {
    type: 'text',
    template: 'text',
    default: '{{ template "slack.default.iconemoji" . }}',
    doc: 'Emoji instead of a picture, such as `:fire:`.',
  },
  icon_url: {
    type: 'text',
    template: 'text',
    default: '{{ template "slack.default.iconurl" . }}',
    doc: 'Picture next to the sender name.',
  },
  image_url: { type: 'text', template: 'text', doc: 'Picture below the text.' },
  thumb_url: { type: 'text', template: 'text', doc: 'Small picture next to the text.' },
  fields: {
    type: 'objects',
    doc: 'Table with titles and values below the text.',
    fields: {
      title: {
        type: 'text',
        template: 'text',
        isRequired: true,
        missing: 'missing title in Slack field configuration',
        doc: 'Title of the value, in bold.',
      },
      value: {
        type: 'text',
        template: 'text',
        isRequired: true,
        missing: 'missing value in Slack field configuration',
        doc: 'The value.',
      },
      short: {
        type: 'bool',
        doc: 'Whether the field is short enough to put two in a line. Default: `short_fields`.',
      },
    },
  },
  short_fields: { type: 'bool', default: false, doc: 'Default for `short` of the fields.' },
  link_names: { type: 'bool', default: false, doc: 'Turn `@name` and `#channel` into links.' },
  mrkdwn_in: {
    type: 'texts',
    default: ['fallback', 'pretext', 'text'],
    doc: 'Which texts use `mrkdwn`. The others are plain text.',
  },
  actions: {
    type: 'objects',
    doc: 'Buttons below the text.',
    fields: {
      type: {
        type: 'text',
        template: 'text',
        isRequired: true,
        missing: 'missing type in Slack action configuration',
        doc: 'Type of the action, usually `button`.',
      },
      text: {
        type: 'text',
        template: 'text',
        isRequired: true,
        missing: 'missing text in Slack action configuration',
        doc: 'Text of the button.',
      },
      url: {
        type: 'text',
        template: 'text',
        doc: 'URL that the button opens. `name`, `value` and `confirm` are then ignored.',
      },
      style: { type: 'text', template: 'text', doc: 'Style of the button, `primary` or `danger`.' },
      name: { type: 'text', template: 'text', doc: 'Name of the button for your Slack app.' },
      value: { type: 'text', template: 'text', doc: 'Value that is sent to your Slack app.' },
      confirm: {
        type: 'object',
        doc: 'Asks for a confirmation.',
        fields: {
          text: {
            type: 'text',
            template: 'text',
            isRequired: true,
            missing: 'missing text in Slack confirmation configuration',
            doc: 'Text of the question.',
          },
          title: { type: 'text', template: 'text', doc: 'Title above the question.' },
          ok_text: { type: 'text', template: 'text', doc: 'Text of the button to confirm.' },
          dismiss_text: { type: 'text', template: 'text', doc: 'Text of the button to cancel.' },
        },
      },
    },
  },
  update_message: {
    type: 'bool',
    default: false,
    isNew: true,
    doc: 'Update the message of a group instead of posting a new one, until all its alerts are resolved. This needs a bot token and a URL that ends with `chat.postMessage`, either as `app_url` with an app token, or as `api_url` with `http_config.authorization`. Messages of webhooks cannot be updated, so new ones are posted.',
  },
  reply_in_thread: {
    type: 'bool',
    default: false,
    isNew: true,
    doc: 'Post later notifications of a group as replies to the first one, until all its alerts are resolved. The requirements are the same as for `update_message`. With both settings, the first message is also updated, so that it always shows the current state. Alertmanager does not have this setting.',
  },
  timeout: { type: 'duration', doc: 'Timeout of one attempt. It also ends when the flush ends.' },
} as const;

export const slack: IntegrationSchema<typeof slackSettings> = {
  name: 'slack',
  title: 'Slack',
  doc: 'Posts a message to a channel, through an incoming webhook or as a Slack app.',
  example: {
    api_url: 'https://hooks.slack.com/services/T/B/KEY',
    channel: '#ops',
    title: '{{ .CommonAnnotations.summary }}',
  },
  destination: { endpoint: ['api_url', 'app_url', 'app_token'], recipients: ['channel'], hasMentions: true },
  sendResolved: false,
  takesDigests: true,
  settings: slackSettings,
  inherits: (name, written) => {
    const isAny = (...names: readonly string[]): boolean => names.some((each) => written.has(each));
    if (name === 'api_url') return !isAny('app_token', 'app_token_file');
    if (name === 'app_token') return !isAny('api_url', 'api_url_file', 'http_config.authorization');
    return true;
  },
  check,
};

function check(settings: ReadonlyMap<string, Setting>, owner: Field): void {
  const hasToken = settings.has('app_token') || settings.has('app_token_file');
  const hasUrl = settings.has('api_url') || settings.has('api_url_file');
  const appUrl = settings.get('app_url');
  const given = settings.get('api_url');
  const clear = given instanceof Secret ? given.clear : given;
  // A configuration with masked secrets must load, too.
  const apiUrl = clear === SECRET_TOKEN ? appUrl : clear;
  if (!hasToken && !hasUrl) owner.fail('no Slack API URL nor App token set either inline or in a file');
  // The global section may have the same URL for both, even if the integration has its own `app_url`.
  if (hasToken && hasUrl && apiUrl !== appUrl && !isMethod(apiUrl))
    owner.fail('at most one of api_url/api_url_file & app_token/app_token_file must be configured');
  const http = settings.get('http_config');
  if (hasToken && http instanceof Map && http.has('authorization'))
    owner.fail("http authorization can't be set when using Slack App tokens");
  for (const [index, action] of asList(settings.get('actions')).entries()) {
    if (action instanceof Map && !action.has('url') && !action.has('name'))
      owner.fail(`actions[${index}]: missing name or url in Slack action configuration`);
  }
}

/** Whether this is not a webhook but the method of Slack that posts messages, which also takes an app token. */
const isMethod = (url: Setting | undefined): boolean =>
  typeof url === 'string' && url.endsWith('/chat.postMessage');
