/** Decides how the texts of an alert are shown. Anyone who may send alerts can write them. */

type Texts = Readonly<Record<string, string>>;
type Pair = readonly [name: string, text: string];

interface TextPart {
  readonly text: string;
  readonly href?: string;
}

const LINKS_MAX = 20;
const WHOLE_ADDRESS = /^https?:\/\/\S+$/i;
/** Slack writes a link as `<address|title>`. */
const ADDRESS = /(?<=<)https?:\/\/[^\s<>|]+|\bhttps?:\/\/[^\s<>"`]+/gi;

/** Returns the text if it is an address that may become a link: only http and https are. */
export const webAddress = (text: string): string | undefined =>
  WHOLE_ADDRESS.test(text) && URL.canParse(text) ? text : undefined;

/** Cuts a text into plain parts and links. A link always shows its own address, so it cannot pretend to be another. */
export function withLinks(text: string): readonly TextPart[] {
  const whole = webAddress(text.trim());
  if (whole !== undefined) return [{ text: whole, href: whole }];
  const parts: TextPart[] = [];
  let done = 0;
  for (const { 0: found, index } of text.matchAll(ADDRESS)) {
    const href = webAddress(withoutPunctuation(found));
    if (href === undefined) continue;
    parts.push({ text: text.slice(done, index) }, { text: href, href });
    done = index + href.length;
    if (parts.length >= 2 * LINKS_MAX) break;
  }
  return [...parts, { text: text.slice(done) }];
}

/** An address ends before a bracket that it has not opened, and before the punctuation of its sentence. */
function withoutPunctuation(found: string): string {
  let [depth, end] = [0, 0];
  for (let at = 0; at < found.length; at++) {
    const character = found.charAt(at);
    if ('(['.includes(character)) depth++;
    if (')]'.includes(character) && depth-- === 0) break;
    if (!".,;:!?'*".includes(character)) end = at + 1;
  }
  return found.slice(0, end);
}

/** The first of these that an alert has stand below its name. */
const LEADING = [
  ['summary', 'title'],
  ['description', 'message'],
] as const;

export function arranged(annotations: Texts): {
  readonly summary: string;
  readonly description: string;
  /** Those that Grafana adds for its own use, like `__orgId__`, come last. */
  readonly others: readonly Pair[];
} {
  const leading = LEADING.map((names) => names.find((name) => annotations[name]?.trim()));
  const [summary = '', description = ''] = leading.map((name) => name && annotations[name]);
  const isInternal = ([name]: Pair): number => Number(name.startsWith('__'));
  const others = Object.entries(annotations)
    .filter(([name]) => !leading.some((each) => each === name))
    .sort((left, right) => isInternal(left) - isInternal(right));
  return { summary, description: description === summary ? '' : description, others };
}

/**
 * Annotations name the dashboard and the panel of a rule. Our scheduler adds the address of Grafana, or '' if it is
 * unknown. Grafana itself has its address in the source link.
 */
export function grafanaPanel(annotations: Texts, source: string): string | undefined {
  const { __dashboardUid__: dashboard, __panelId__: panel } = annotations;
  const grafana = annotations['__grafanaUrl__'] ?? /^(.*?)\/alerting\/grafana\//.exec(source)?.[1];
  if (!dashboard || !grafana || !/^[\w-]+$/.test(dashboard + (panel ?? ''))) return undefined;
  return webAddress(`${grafana}/d/${dashboard}${panel ? `?viewPanel=${panel}` : ''}`);
}

/** Returns the shortest of the periods that also shows some time before the alert, or else the longest. */
export const fittingMinutes = (choices: readonly number[], firedMs: number): number =>
  choices.find((minutes) => minutes * 60_000 >= 1.25 * firedMs) ?? Math.max(...choices);
