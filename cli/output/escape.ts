/**
 * Escapes untrusted text for the terminal, so that it cannot move the cursor or hide text (CVE-2021-25743). All
 * untrusted text must pass through this file.
 */

// C0 controls except newline and tab, DEL, C1 controls, soft hyphen, Arabic letter mark, zero-width and bidi
// controls, line and paragraph separators, invisible operators, directional isolates, BOM, interlinear marks and tag
// characters.
const DANGEROUS =
  // biome-ignore lint/suspicious/noControlCharactersInRegex: this pattern detects control characters
  /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u00ad\u061c\u180e\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\ufffb]|[\u{e0000}-\u{e007f}]|\p{Surrogate}/gu

// Legitimate uses that are not escaped: joiners inside an emoji or between letters of joining scripts (Unicode UAX
// #31, 2.3), and the tag characters in the flags of England, Scotland and Wales.
const EMOJI = '\\p{Extended_Pictographic}'
const JOINING = `[${'Arab Syrc Mong Nkoo Deva Beng Guru Gujr Orya Taml Telu Knda Mlym Sinh Khmr Mymr Tibt'
  .split(' ')
  .map(script => `\\p{Script_Extensions=${script}}`)
  .join('')}]`
const ORDINARY = [
  '\\p{RGI_Emoji_Tag_Sequence}',
  `(?<=${EMOJI}[\\ufe0f\\p{Emoji_Modifier}]?)\\u200d(?=${EMOJI})`,
  `(?<=${JOINING})[\\u200c\\u200d](?=${JOINING})`,
].join('|')
const EITHER = new RegExp(`(${ORDINARY})|${DANGEROUS.source}`, 'gv')

// biome-ignore lint/suspicious/noControlCharactersInRegex: SGR is the one escape sequence that logs may keep
const SGR = /(\u001b\[[0-9;:]{0,32}m)/
const SGR_RESET = '\u001b[0m'

const toEscape = (character: string): string => {
  const code = character.codePointAt(0) ?? 0
  if (code <= 0xff) return `\\x${code.toString(16).padStart(2, '0')}`
  return code <= 0xffff ? `\\u${code.toString(16).padStart(4, '0')}` : `\\u{${code.toString(16)}}`
}

/** Replaces each dangerous character with `write(character)`, except in its legitimate uses. */
const replaceDangerous = (text: string, write: (character: string) => string): string => {
  if (text.search(DANGEROUS) === -1) return text
  return text.replace(EITHER, (found, ordinary: string | undefined) =>
    ordinary === undefined ? write(found) : found,
  )
}

/**
 * Escapes multi-line text: control, bidi and zero-width characters become `\x1b` or `\u202e`. Newlines and tabs are
 * preserved.
 */
export const escapeText = (text: string): string => replaceDangerous(text, toEscape)

/** Escapes text for one line or table cell: like `escapeText`, but newlines and tabs are escaped too. */
export const escapeLine = (text: string): string =>
  escapeText(text).replace(/[\n\t]/g, character => (character === '\n' ? '\\n' : '\\t'))

/**
 * Escapes a log line. With `keepColour`, colour (SGR) sequences are preserved and reset at the end of the line;
 * otherwise they are stripped.
 */
export const escapeLog = (line: string, keepColour: boolean): string => {
  const parts = line.replaceAll('\n', ' ').split(SGR)
  const safe = parts
    .map((part, index) => (index % 2 === 0 ? escapeText(part) : keepColour ? part : ''))
    .join('')
  return keepColour && parts.length > 1 ? safe + SGR_RESET : safe
}

/**
 * Replaces dangerous characters in JSON with `\u` escapes, which parse to the same value and are harmless on a terminal.
 */
export const escapeJson = (json: string): string =>
  replaceDangerous(json, character =>
    [...Array(character.length).keys()]
      .map(at => `\\u${character.charCodeAt(at).toString(16).padStart(4, '0')}`)
      .join(''),
  )

/** Whether `escapeText` would change the text. */
export const isDangerous = (text: string): boolean => escapeText(text) !== text
