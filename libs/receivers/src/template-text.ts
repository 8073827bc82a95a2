/**
 * Compiles settings that contain templates when the configuration is loaded. They are rendered for each
 * notification.
 */
import { AppError, messageOf } from '@tocsin/kernel';
import type { JsonSettings } from '@tocsin/settings';
import { BUDGET_SPENT, type TemplateSet } from '@tocsin/templates';
import type { BudgetName, TemplateText } from './rendering.ts';

/**
 * Adds the templates in the setting `templates`, a list of {name, text}, to the defaults. They come from
 * files that only the alertmanager can read. Throws AppError `invalid`, which names template and line.
 */
export function readTemplates(settings: JsonSettings, defaults: TemplateSet): TemplateSet {
  let set = defaults;
  for (const template of settings.objects('templates')) {
    set = set.add(template.string('name') ?? '', template.string('text') ?? '');
    template.refuseUnread();
  }
  return set;
}

/**
 * In `html` mode, values are escaped as their position in the page requires. Throws AppError `invalid` for an
 * invalid template. The returned function throws it if the template does not match the data or
 * exceeds its budget. `default` is only for our own templates.
 */
export function compileText(
  set: TemplateSet,
  text: string,
  setting: string,
  mode: 'text' | 'html' = 'text',
  budgetName: BudgetName | 'default' = 'texts',
): TemplateText {
  // Even without `{{`, HTML has to be processed if it contains `<`, which may have to be escaped.
  if (!text.includes('{{') && (mode === 'text' || !text.includes('<'))) return () => text;
  const template = inSetting(setting, () => set.compile('', text, mode));
  if (budgetName === 'default')
    return (rendering) => inSetting(setting, () => rendering.defaultText(setting, template));
  return (rendering) => {
    const budget = rendering.budget(budgetName);
    // Thousands of texts may follow, so the cheapest error is used for them.
    if (budgetName === 'texts' && budget.isSpent) throw BUDGET_SPENT;
    return inSetting(setting, () => template.execute(rendering.data, { now: rendering.now, budget }));
  };
}

/** True for the error of a `TemplateText` that has reached a limit. */
export const isOverBudget = (error: unknown): boolean =>
  error === BUDGET_SPENT ||
  (error instanceof AppError && error.cause instanceof AppError && error.cause.code === 'limit');

function inSetting<T>(setting: string, run: () => T): T {
  try {
    return run();
  } catch (cause) {
    throw new AppError('invalid', `failed to template ${setting}: ${messageOf(cause)}`, { cause });
  }
}
