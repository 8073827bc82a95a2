/** What is configured and posted for one comparison. */
import type { Answer } from './recorder.ts';

export interface CaseAlert {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly generatorURL?: string;
  /** Its times are written with an offset that is neither that of UTC nor the local one. */
  readonly isInOtherZone?: boolean;
  /** Before the others of its group. */
  readonly isResolvedFirst?: boolean;
}

export interface RequestCase {
  /** Name of its receiver, and the label `case` of its alerts. */
  readonly id: string;
  readonly integration: string;
  /** An entry of `<integration>_configs`. Within it `raw(text)` is written as it is, and addresses of recorder.ts stand for the recorder's. */
  readonly config: unknown;
  readonly alerts?: readonly CaseAlert[];
  readonly answer?: Answer;
  /** No answer is good: it only matters whether there is another attempt. */
  readonly isFailing?: true;
}

/** A YAML scalar without quotes around it. */
export const raw = (text: string): string => `\u0001${text}\u0002`;

export const yamlOf = (value: unknown): string =>
  JSON.stringify(value).replace(
    /"\\u0001(.*?)\\u0002"/g,
    (_, text: string) => JSON.parse(`"${text}"`) as string,
  );

export const receiverOf = ({ id, integration, config }: RequestCase): string =>
  yamlOf({ name: id, [`${integration}_configs`]: [config] });

/** One receiver, as a file of its own. */
export const configurationOf = (one: RequestCase): string =>
  `route: {receiver: '${one.id}'}\nreceivers:\n- ${receiverOf(one)}\n`;
