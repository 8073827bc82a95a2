import { expect, it } from 'vitest';
import { exchangeWith } from '../../testing/fixtures.ts';
import { discord } from './discord.ts';

it('truncates texts to the limits of Discord', async () => {
  const long = 'é'.repeat(5000);
  const settings = { webhook_url: 'http://d/', content: long, title: long, message: long };
  const { sent } = await exchangeWith(discord, settings);
  const { content, embeds } = JSON.parse(String(sent[0]?.body)) as {
    content: string;
    embeds: { title: string; description: string }[];
  };
  expect([content, embeds[0]?.title, embeds[0]?.description].map((text) => text?.length)).toEqual([
    2000,
    256,
    expect.closeTo(4096, -2),
  ]);
});
