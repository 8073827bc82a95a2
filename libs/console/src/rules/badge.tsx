import type { ReactElement } from 'react';
import { ruleDoubts } from '../shared/assurance.ts';
import { useRuleSigns } from '../shared/use-assurance.ts';

/** Shows the number of failing rules, or else a sign if rules may not be evaluated. */
export function RulesBadge(): ReactElement | false {
  const rules = useRuleSigns();
  const [doubt] = ruleDoubts(rules);
  const failing = typeof rules === 'object' && 'counts' in rules ? rules.counts.failing : undefined;
  return (
    doubt !== undefined && (
      <span className="badge" title={`${doubt.title}. ${doubt.text}.`}>
        {failing ?? (rules instanceof Error ? '?' : '!')}
        <span className="hidden"> {failing === undefined ? doubt.title : 'failing'}</span>
      </span>
    )
  );
}
