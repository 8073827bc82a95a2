import { settingMap, type Setting } from '@tocsin/config-files';
import { numberIn, type DocNode } from '@tocsin/settings';

/** Converts a value without a declared type by the rules of YAML 1.1. */
export function freeValue(node: DocNode): Setting {
  if (node.kind === 'list') return node.items.map(freeValue);
  if (node.kind === 'map')
    return settingMap(node.entries.map(({ key, value }) => [key, freeValue(value)] as const));
  return node.isPlain ? scalarValue(node.text) : node.text;
}

function scalarValue(text: string): Setting {
  if (/^(?:|~|null|Null|NULL)$/.test(text)) return null;
  if (/^(?:y|Y|yes|Yes|YES|true|True|TRUE|on|On|ON)$/.test(text)) return true;
  if (/^(?:n|N|no|No|NO|false|False|FALSE|off|Off|OFF)$/.test(text)) return false;
  const number = numberIn(text);
  // Numbers that JSON cannot represent exactly stay texts.
  return number !== undefined && Number.isFinite(number) && Math.abs(number) <= Number.MAX_SAFE_INTEGER
    ? number
    : text;
}
