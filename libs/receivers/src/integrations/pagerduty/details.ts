/** Shortens the details of an event, which contain its alerts. */
import { goJson, JsonText, type GoJson } from '../../go-json.ts';
import { cutText } from '../../message-size.ts';

type Cutter = (length: number) => GoJson;

/** Returns a function that cuts each detail to about `length` characters, and adds the note as `shortened`. */
export function detailsCutter(details: GoJson, note: string): Cutter {
  const entries = details instanceof Map ? [...(details as ReadonlyMap<string, GoJson>)] : [];
  const cutters = entries.map(([name, value]) => [name, cutterOf(value)] as const);
  return (length) =>
    new Map([
      ...(length === 0 ? [] : cutters).map(([name, cut]) => [name, cut(length)] as const),
      ['shortened', note],
    ]);
}

/** A list keeps its first items. Any other value that is too long becomes a text. */
function cutterOf(value: GoJson): Cutter {
  if (typeof value === 'string') return (length) => cutText(value, length);
  const json = goJson(value);
  const parsed = JSON.parse(json) as GoJson;
  if (!Array.isArray(parsed))
    return (length) =>
      json.length <= length ? value : cutText(typeof parsed === 'string' ? parsed : json, length);
  const items = (parsed as readonly GoJson[]).map(goJson);
  return (length) => {
    const kept: GoJson[] = [];
    let left = length;
    for (const item of items) {
      if (item.length > left) {
        // Without the beginning of a large item, much of the limit would stay unused.
        if (left > length / 10) kept.push(cutText(item, left));
        break;
      }
      kept.push(new JsonText(item));
      left -= item.length;
    }
    return kept;
  };
}
