import type { IntegrationSchema } from '../../settings/setting-rows.ts';

const webexSettings = {
  api_url: { type: 'url', global: 'webex_api_url', doc: 'URL for messages.' },
  room_id: {
    type: 'text',
    template: 'text',
    isRequired: true,
    missing: 'missing room_id on webex_config',
    doc: 'ID of the space.',
  },
  message: {
    type: 'text',
    template: 'text',
    default: '{{ template "webex.default.message" . }}',
    neverEmpty: true,
    isBody: true,
    doc: 'Text, in Markdown. Cut after 7439 bytes.',
  },
} as const;

export const webex: IntegrationSchema<typeof webexSettings> = {
  name: 'webex',
  title: 'Webex',
  doc: 'Posts to a space as a bot. Set its token in `http_config.authorization.credentials`.',
  example: { room_id: 'ROOM', http_config: { authorization: { credentials_file: '/run/secrets/webex' } } },
  destination: { endpoint: ['api_url'], recipients: ['room_id'], hasMentions: true },
  sendResolved: true,
  takesDigests: true,
  settings: webexSettings,
  check(settings, owner) {
    const http = settings.get('http_config');
    if (!(http instanceof Map) || !http.has('authorization'))
      owner.fail('missing webex_configs.http_config.authorization');
  },
};
