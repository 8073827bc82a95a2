import type { IntegrationSchema } from '../../settings/setting-rows.ts';

const rocketchatSettings = {
  api_url: { type: 'url', global: 'rocketchat_api_url', doc: 'URL of your Rocket.Chat server.' },
  token: {
    type: 'text',
    isRequired: true,
    isSecret: true,
    file: 'token_file',
    global: 'rocketchat_token',
    missing: 'no global Rocketchat Token set either inline or in a file',
    doc: 'Personal access token of the user that posts.',
  },
  token_id: {
    type: 'text',
    isRequired: true,
    isSecret: true,
    file: 'token_id_file',
    global: 'rocketchat_token_id',
    missing: 'no global Rocketchat TokenID set either inline or in a file',
    doc: 'ID of that user, shown with the token.',
  },
  channel: {
    type: 'text',
    template: 'text',
    doc: 'Channel or person, such as `#ops`, `@ann` or an ID.',
  },
  color: {
    type: 'text',
    template: 'text',
    default: '{{ if eq .Status "firing" }}red{{ else }}green{{ end }}',
    doc: 'Colour of the bar next to the message.',
  },
  title: {
    type: 'text',
    template: 'text',
    default: '{{ template "rocketchat.default.title" . }}',
    neverEmpty: ['text', 'fields', 'image_url'],
    doc: 'First line; cut after 1024 characters.',
  },
  title_link: {
    type: 'text',
    template: 'text',
    default: '{{ template "rocketchat.default.titlelink" . }}',
    doc: 'Link for the title.',
  },
  text: {
    type: 'text',
    template: 'text',
    default: '{{ template "rocketchat.default.text" . }}',
    isBody: true,
    doc: 'Text below the title.',
  },
  emoji: {
    type: 'text',
    template: 'text',
    default: '{{ template "rocketchat.default.emoji" . }}',
    doc: 'Emoji instead of a picture, such as `:fire:`.',
  },
  icon_url: {
    type: 'text',
    template: 'text',
    default: '{{ template "rocketchat.default.iconurl" . }}',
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
        missing: 'missing title in Rocketchat field configuration',
        doc: 'Title of the value, in bold.',
      },
      value: {
        type: 'text',
        template: 'text',
        isRequired: true,
        missing: 'missing value in Rocketchat field configuration',
        doc: 'The value.',
      },
      short: {
        type: 'bool',
        doc: 'Whether the field is short enough to put two in a line. Default: `short_fields`.',
      },
    },
  },
  short_fields: { type: 'bool', default: false, doc: 'Default for `short` of the fields.' },
  link_names: {
    type: 'bool',
    default: false,
    doc: 'Accepted for compatibility. Rocket.Chat always links names.',
  },
  actions: {
    type: 'objects',
    doc: 'Buttons below the text.',
    fields: {
      type: { type: 'text', doc: 'Accepted for compatibility. All actions are buttons.' },
      text: { type: 'text', template: 'text', doc: 'Text of the button.' },
      url: { type: 'text', template: 'text', doc: 'URL that the button opens.' },
      imageurl: { type: 'text', doc: 'Picture on the button.' },
      iswebview: { type: 'bool', default: false, doc: 'Open the page inside Rocket.Chat.' },
      webviewheightratio: { type: 'text', doc: 'Height of that page: `compact`, `tall` or `full`.' },
      msg: { type: 'text', template: 'text', doc: 'Message that the button sends.' },
      msginchatwindow: { type: 'bool', default: false, doc: 'Send the message in the current chat.' },
      msgprocessingtype: {
        type: 'text',
        doc: 'How to send the message: `sendMessage` or `respondWithMessage`.',
      },
    },
  },
} as const;

export const rocketchat: IntegrationSchema<typeof rocketchatSettings> = {
  name: 'rocketchat',
  title: 'Rocket.Chat',
  doc: 'Posts a message to a channel or person.',
  example: {
    api_url: 'https://chat.example.com',
    token_id: 'USER',
    token_file: '/run/secrets/rocketchat',
    channel: '#ops',
  },
  destination: { endpoint: ['api_url', 'token', 'token_id'], recipients: ['channel'], hasMentions: true },
  sendResolved: false,
  takesDigests: true,
  settings: rocketchatSettings,
};
