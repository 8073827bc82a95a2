/** Converts texts to the Atlassian Document Format. */
import { fieldsIn } from '@tocsin/http-client';
import { goJson, JsonText, type GoJson } from '../../go-json.ts';

/** Texts that already are documents stay unchanged. Others become a single paragraph, after `shorten`. */
export function documentOf(text: string, shorten: (text: string) => string): GoJson {
  const given = fieldsIn(text);
  if (given?.['type'] === 'doc') return new JsonText(goJson(given as GoJson));
  const content = [{ type: 'text', text: shorten(text) }];
  return { type: 'doc', version: 1, content: [{ type: 'paragraph', content }] };
}
