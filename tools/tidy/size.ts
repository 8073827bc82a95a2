/**
 * Size is a cost, so each library and app has a budget of product lines. A commit that raises one says why.
 * Tests, their support in `testing/` and generated files do not count.
 */
import { isTest, type Finding, type House } from './house.ts';

const BUDGETS: Readonly<Record<string, number>> = {
  'apps/alertmanager': 1_900,
  'apps/cli': 9_400,
  'apps/gateway': 250,
  'apps/receivers': 200,
  'apps/scheduler': 1_250,
  'libs/alerting': 16_000,
  'libs/alertmanager/features': 25_850,
  'libs/alertmanager/core': 17_000,
  'libs/shared/api': 3_450,
  'libs/cluster/core': 13_350,
  'libs/console': 17_900,
  'libs/gateway': 1_650,
  'libs/shared/contracts': 650,
  'libs/scheduler/evaluation': 6_400,
  'libs/shared/http-client': 1_350,
  'libs/shared/kernel': 4_600,
  'libs/shared/model': 4_250,
  'libs/receivers': 6_250,
  'libs/shared/runtime': 3_450,
  'libs/scheduler/service': 20_150,
  'libs/shared/settings': 1_750,
  'tests/simulation': 7_950,
  'libs/shared/storage': 5_250,
  'libs/shared/templates': 7_600,
  'libs/shared/transport': 11_300,
  'libs/shared/wire': 1_000,
};

/** A budget with more room than this has to be lowered, so that deleted lines do not come back unnoticed. */
const roomMaxOf = (lines: number): number => Math.max(200, lines / 20);

const isProduct = (path: string): boolean =>
  /\/src\/.*\.(?:tsx?|css)$/.test(path) && !isTest(path) && !/\/testing\/|\.gen\./.test(path);

export function sizeFindings(house: House, budgets = BUDGETS): readonly Finding[] {
  const roots = house.packages
    .map(({ root }) => root)
    .filter((root) => /^(?:apps\/|libs\/|tests\/simulation)/.test(root));
  return [...new Set([...roots, ...Object.keys(budgets)])].flatMap((root) => {
    const lines = house.files
      .filter(({ path }) => path.startsWith(`${root}/`) && isProduct(path))
      .reduce((sum, { text }) => sum + text.split('\n').length - 1, 0);
    const budget = budgets[root] ?? 0;
    const facts = `has ${lines} lines and a budget of ${budget} in tools/tidy/size.ts`;
    if (lines > budget)
      return [{ where: root, what: `${facts}; delete something, or raise it and say why in the commit` }];
    return budget - lines > roomMaxOf(lines) ? [{ where: root, what: `${facts}; lower it` }] : [];
  });
}
