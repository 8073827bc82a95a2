/**
 * Changes upper and lower case like Go, which maps each code point to exactly one code point. JavaScript may map
 * one to several (`ß` to `SS`). In that case the character stays unchanged.
 */

const DOTTED_CAPITAL_I = '\u0130';

export const toUpper = (text: string): string => mapEach(text, (character) => character.toUpperCase());
export const toLower = (text: string): string =>
  mapEach(text, (character) => (character === DOTTED_CAPITAL_I ? 'i' : character.toLowerCase()));

// Letters that consist of two characters have a separate title form.
const TITLE_FORMS: ReadonlyMap<string, string> = new Map([
  ['\u01c5', '\u01c5'],
  ['\u01c8', '\u01c8'],
  ['\u01cb', '\u01cb'],
  ['\u01f2', '\u01f2'],
  ['\u01c4', '\u01c5'],
  ['\u01c6', '\u01c5'],
  ['\u01c7', '\u01c8'],
  ['\u01c9', '\u01c8'],
  ['\u01ca', '\u01cb'],
  ['\u01cc', '\u01cb'],
  ['\u01f1', '\u01f2'],
  ['\u01f3', '\u01f2'],
]);

const toTitle = (character: string): string => TITLE_FORMS.get(character) ?? toUpper(character);

function mapEach(text: string, map: (character: string) => string): string {
  if (/^[\x00-\x7f]*$/.test(text)) return map(text);
  let mapped = '';
  for (const character of text) {
    const other = map(character);
    mapped += [...other].length === 1 ? other : character;
  }
  return mapped;
}

const isLetter = (character: string): boolean => /^\p{L}$/u.test(character);
const isWordPart = (character: string): boolean => /^[\p{L}\p{Nd}\p{Nl}\p{No}_]$/u.test(character);

// Word boundaries as in strings.Title.
function isSeparator(character: string): boolean {
  if (character === '' || character === ' ') return true;
  if (character.charCodeAt(0) < 0x80) return !/^[0-9A-Za-z_]$/.test(character);
  return !isWordPart(character) && /^\s$/.test(character);
}

/** Like `strings.Title`: capitalizes the first letter of each word and keeps the others. */
export function titleFirstLetters(text: string): string {
  let titled = '';
  let before = '';
  for (const character of text) {
    titled += isSeparator(before) ? toTitle(character) : character;
    before = character;
  }
  return titled;
}

// Characters that belong to a word when they are between two letters, according to the word boundary rules of
// Unicode.
const MID_LETTER = /^['.\u00b7\u0387\u2018\u2019\u2024\u2027:\u05f4\ufe13\ufe52\ufe55\uff07\uff0e\uff1a]$/;
const isInWord = (character: string): boolean =>
  /^[\p{Alphabetic}\p{Nd}\p{M}\p{Cf}_]$/u.test(character) &&
  !/^[\p{Ideographic}\p{Script=Hiragana}\p{Script=Katakana}\u200b]$/u.test(character);

/** Like `cases.Title`: capitalizes the first letter of each word and converts the others to lower case. */
export function titleWords(text: string): string {
  const characters = [...text];
  let titled = '';
  let word = '';
  for (const [index, character] of characters.entries()) {
    const isMiddle =
      word !== '' &&
      MID_LETTER.test(character) &&
      isLetter(characters[index - 1] ?? '') &&
      isLetter(characters[index + 1] ?? '');
    if (isMiddle || isInWord(character)) word += character;
    else {
      titled += titleWord(word) + character;
      word = '';
    }
  }
  return titled + titleWord(word);
}

// The word is converted as a whole, because a sigma at its end has a special form.
function titleWord(word: string): string {
  const first = /\p{Cased}/u.exec(word);
  if (first === null) return word;
  const [letter] = first;
  const before = word.slice(0, first.index);
  return before + fullTitle(letter) + word.toLowerCase().slice((before + letter).toLowerCase().length);
}

// Here `\u00df` becomes `Ss`.
function fullTitle(letter: string): string {
  const [first = '', ...rest] = letter.toUpperCase();
  return TITLE_FORMS.get(letter) ?? first + rest.join('').toLowerCase();
}
