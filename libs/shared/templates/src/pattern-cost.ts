/** This is not part of `Budget`, because everything that formats a value would then load the regular expression engine. */
import { isRegexCached, searchCompileCost } from '@tocsin/model';
import { STEPS_PER_PATTERN_UNIT, type Budget } from './limits.ts';

/** Charges the compiling of a pattern, unless it costs no time. Throws AppError `limit`. */
export function spendPattern(budget: Budget, pattern: string): void {
  const paid = budget.paidPatterns;
  if (paid === undefined ? isRegexCached(pattern) : paid.has(pattern)) return;
  budget.spend(pattern.length);
  budget.spend(searchCompileCost(pattern) * STEPS_PER_PATTERN_UNIT);
  paid?.add(pattern);
}
