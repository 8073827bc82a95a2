/** What the real programs made of templates; `npm run fuzz -- --record` asks them again. */
import { AppError } from '@tocsin/kernel';
import { DEFAULT_TEMPLATE_SET } from '@tocsin/templates';
import { expect, it } from 'vitest';
import { agree, renderHere, VALUES } from './go-target.ts';
import type { TemplateCase, Verdict } from './go-process.ts';
import { readVerdicts } from './verdicts.ts';

it.each(readVerdicts('found.json'))('as Go: $mode, $data: $template', ({ verdict, ...one }) => {
  const ours = renderHere(one);
  if (!agree(verdict, ours)) expect(ours).toEqual(verdict);
});

it.each(readVerdicts('typical.json'))('as amtool: $mode: $template', ({ verdict, ...one }) => {
  const ours = renderNotification(one);
  if (!agree(verdict, ours)) expect(ours).toEqual(verdict);
});

function renderNotification({ mode, template, data }: TemplateCase): Verdict {
  try {
    const compiled = DEFAULT_TEMPLATE_SET.compile('', template, mode);
    return { output: compiled.execute(VALUES.get(data), { now: 0 }) };
  } catch (error) {
    if (error instanceof AppError) return { error: error.message };
    throw error;
  }
}
