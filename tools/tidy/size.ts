/**
 * Size is a cost, so each library and app has a budget of product lines. A commit that raises one says why.
 * Tests, their support in `testing/` and generated files do not count.
 */
import { isTest, type Finding, type House } from './house.ts';

const BUDGETS: Readonly<Record<string, number>> = {
  'apps/alertmanager': 1_900,
  'apps/cli': 9_400,
  'apps/console': 250,
  'apps/receivers': 200,
  'apps/scheduler': 1_250,
  'libs/alerting': 16_000,
  'libs/alertmanager': 25_850,
  'libs/alertmanager-core': 17_000,
  'libs/api': 3_450,
  'libs/cluster': 13_350,
  'libs/console': 17_900,
  'libs/console-service': 1_650,
  'libs/contracts': 650,
  'libs/evaluation': 6_400,
  'libs/http-client': 1_350,
  'libs/kernel': 4_600,
  'libs/model': 4_250,
  'libs/receivers-service': 6_250,
  'libs/runtime': 3_450,
  'libs/scheduler-service': 20_150,
  'libs/settings': 1_750,
  'libs/simulation': 7_950,
  'libs/storage': 5_250,
  'libs/templating': 7_600,
  'libs/transport': 11_300,
  'libs/wire': 1_000,
};

/** A budget with more room than this has to be lowered, so that deleted lines do not come back unnoticed. */
const roomMaxOf = (lines: number): number => Math.max(200, lines / 20);

const isProduct = (path: string): boolean =>
  /\/src\/.*\.(?:tsx?|css)$/.test(path) && !isTest(path) && !/\/testing\/|\.gen\./.test(path);

export function sizeFindings(house: House, budgets = BUDGETS): readonly Finding[] {
  const roots = house.packages.map(({ root }) => root).filter((root) => /^(?:apps|libs)\//.test(root));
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
