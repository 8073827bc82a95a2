/** Parses the flag `--rules`, which names rule files and their data source. */
import { isSourceName } from '../sources/source-file.ts';

interface RulesFlag {
  /** '' for the default data source. */
  readonly dataSource: string;
  readonly glob: string;
}

/** Parses `[datasource=]glob`. If the first part of a glob contains `=`, it has to begin with `./`. */
export function parseRulesFlag(text: string): RulesFlag {
  const equals = text.indexOf('=');
  const name = text.slice(0, Math.max(equals, 0));
  return isSourceName(name)
    ? { dataSource: name, glob: text.slice(equals + 1) }
    : { dataSource: '', glob: text };
}
