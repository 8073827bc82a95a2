/** Grafana's messages were not recorded; the expected ones follow its specification. */
import { expect, it } from 'vitest';
import { exchangeWith, requestWithImage } from '../../../testing/fixtures.ts';
import { discord } from './discord.ts';

const settings = { url: 'http://discord/key', title: 'T', message: 'M' };
const EMBED =
  '"url":"http://am/alerting/list","color":14037554,"footer":{"text":"Grafana v12.1.0",' +
  '"icon_url":"https://grafana.com/static/assets/img/fav32.png"}}';

it('posts text, a coloured embed and images to Discord', async () => {
  const { sent } = await exchangeWith(discord, settings, { request: requestWithImage() });
  expect(sent[0]?.body).toBe(
    `{"username":"Grafana","content":"M","embeds":[{"title":"T","type":"rich",${EMBED},` +
      '{"title":"Down","image":{"url":"http://image"},"color":14037554}]}',
  );
});

it('can put the text into the embed and keep the name of the webhook', async () => {
  const { sent } = await exchangeWith(discord, {
    ...settings,
    use_embed_description: true,
    use_discord_username: 'true',
  });
  expect(sent[0]?.body).toBe(
    `{"content":"","embeds":[{"title":"T","type":"rich","description":"M",${EMBED}]}`,
  );
});
