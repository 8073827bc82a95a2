import type { IntegrationSchema } from '../../settings/setting-rows.ts';

const attachment = {
  fallback: {
    type: 'text',
    template: 'text',
    doc: 'Text for notifications and old clients.',
  },
  color: {
    type: 'text',
    template: 'text',
    doc: 'Colour of the bar next to the text: `good`, `warning`, `danger` or `#rrggbb`.',
  },
  pretext: {
    type: 'text',
    template: 'text',
    doc: 'Text above the coloured bar.',
  },
  text: {
    type: 'text',
    template: 'text',
    doc: 'Text, in Markdown.',
  },
  author_name: {
    type: 'text',
    template: 'text',
    doc: 'Small text above the title.',
  },
  author_link: {
    type: 'text',
    template: 'text',
    doc: 'Link for the author.',
  },
  author_icon: {
    type: 'text',
    template: 'text',
    doc: 'Picture next to the author.',
  },
  title: {
    type: 'text',
    template: 'text',
    doc: 'First line.',
  },
  title_link: {
    type: 'text',
    template: 'text',
    doc: 'Link for the title.',
  },
  fields: {
    type: 'objects',
    doc: 'Table with titles and values below the text.',
    fields: {
      title: {
        type: 'text',
        template: 'text',
        isRequired: true,
        missing: 'missing title in Mattermost field configuration',
        doc: 'Title of the value, in bold.',
      },
      value: {
        type: 'text',
        template: 'text',
        isRequired: true,
        missing: 'missing value in Mattermost field configuration',
        doc: 'The value.',
      },
      short: { type: 'bool', doc: 'Whether the field is short enough to put two in a line.' },
    },
  },
  thumb_url: {
    type: 'text',
    template: 'text',
    doc: 'Small picture next to the text.',
  },
  footer: {
    type: 'text',
    template: 'text',
    doc: 'Small text at the end.',
  },
  footer_icon: {
    type: 'text',
    template: 'text',
    doc: 'Picture next to the footer.',
  },
  image_url: {
    type: 'text',
    template: 'text',
    doc: 'Picture below the text.',
  },
} as const;

const own = {
  webhook_url: {
    type: 'url',
    isRequired: true,
    isSecret: true,
    file: 'webhook_url_file',
    global: 'mattermost_webhook_url',
    doc: 'URL of the incoming webhook.',
  },
  channel: {
    type: 'text',
    template: 'text',
    doc: 'Channel, if it is not that of the webhook.',
  },
  username: {
    type: 'text',
    template: 'text',
    default: '{{ template "mattermost.default.username" . }}',
    doc: 'Sender name of the message.',
  },
  icon_url: {
    type: 'text',
    template: 'text',
    doc: 'Picture next to the sender name.',
  },
  icon_emoji: {
    type: 'text',
    template: 'text',
    doc: 'Emoji instead of a picture, such as `:fire:`.',
  },
  type: {
    type: 'text',
    template: 'text',
    accepts: '^custom_',
    doc: 'Message type for plugins. It begins with `custom_`.',
  },
  fallback: {
    type: 'text',
    template: 'text',
    default: '{{ template "mattermost.default.fallback" . }}',
    doc: 'Text for notifications and old clients.',
  },
  color: {
    type: 'text',
    template: 'text',
    default: '{{ template "mattermost.default.color" . }}',
    doc: 'Colour of the bar next to the text: `good`, `warning`, `danger` or `#rrggbb`.',
  },
  text: {
    type: 'text',
    template: 'text',
    default: '{{ template "mattermost.default.text" . }}',
    isBody: true,
    doc: 'Text, in Markdown. With `attachments` it is above them and cut after 16383 characters.',
  },
  title: {
    type: 'text',
    template: 'text',
    default: '{{ template "mattermost.default.title" . }}',
    neverEmpty: ['attachments', 'pretext', 'text', 'fields', 'image_url'],
    doc: 'First line.',
  },
  title_link: {
    type: 'text',
    template: 'text',
    default: '{{ template "mattermost.default.titlelink" . }}',
    doc: 'Link for the title.',
  },
  props: {
    type: 'object',
    doc: 'Additional properties.',
    fields: { card: { type: 'text', template: 'text', doc: 'Text of the side bar, in Markdown.' } },
  },
  priority: {
    type: 'object',
    doc: 'Priority of the message.',
    fields: {
      priority: {
        type: 'text',
        template: 'text',
        words: ['urgent', 'important', 'standard'],
        doc: '`urgent`, `important` or `standard`.',
      },
      requested_ack: {
        type: 'bool',
        default: false,
        doc: 'Ask for a confirmation. Not available for `standard`.',
      },
      persistent_notifications: {
        type: 'bool',
        default: false,
        doc: 'Notify again until somebody reacts. Only for `urgent`.',
      },
    },
  },
} as const;

const attachments: {
  readonly type: 'objects';
  readonly doc: string;
  readonly fields: typeof attachment;
} = {
  type: 'objects',
  doc: 'Several attachments, instead of the one that the settings above define.',
  fields: attachment,
};

const mattermostSettings: Omit<typeof attachment, keyof typeof own> &
  typeof own & { readonly attachments: typeof attachments } = { ...attachment, ...own, attachments };

export const mattermost: IntegrationSchema<typeof mattermostSettings> = {
  name: 'mattermost',
  title: 'Mattermost',
  doc: 'Posts a message through an incoming webhook.',
  example: { webhook_url: 'https://mattermost.example.com/hooks/KEY', channel: 'ops' },
  destination: { endpoint: ['webhook_url'], recipients: ['channel'], hasMentions: true },
  sendResolved: true,
  takesDigests: true,
  settings: mattermostSettings,
};
