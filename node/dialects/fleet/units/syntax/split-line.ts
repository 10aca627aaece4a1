/**
 * Splits a line of a unit into words, with systemd's quoting: whitespace separates words, quotes group them, and a
 * backslash starts a C-style escape. Pure.
 */
import type { Words } from '../../../../api/manifests/shell-words.ts'

const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  s: ' ',
  '\\': '\\',
  '"': '"',
  "'": "'",
  // A line continuation.
  '\n': '',
}
const BYTES = /(?:\\x[\da-f]{2}|\\[0-3][0-7]{2})+/iy
const CODE_POINT = /\\(?:u([\da-f]{4})|U([\da-f]{8}))/y
const LAST_CODE_POINT = 0x10ffff
const UTF8 = new TextDecoder()

/** Decodes the escape at a backslash. An escape that systemd does not know is kept unchanged. */
const readEscape = (text: string, at: number): { readonly value: string; readonly length: number } => {
  BYTES.lastIndex = at
  const [bytes] = BYTES.exec(text) ?? []
  // Decode consecutive byte escapes together, because they may form one UTF-8 character.
  if (bytes !== undefined) {
    const codes = bytes
      .match(/\\x..|\\.../g)!
      .map(code => (code[1] === 'x' ? Number.parseInt(code.slice(2), 16) : Number.parseInt(code.slice(1), 8)))
    return { value: UTF8.decode(new Uint8Array(codes)), length: bytes.length }
  }
  CODE_POINT.lastIndex = at
  const [found = '', short, long] = CODE_POINT.exec(text) ?? []
  const code = Number.parseInt(short ?? long ?? '', 16)
  if (code <= LAST_CODE_POINT) return { value: String.fromCodePoint(code), length: found.length }
  const next = text.charAt(at + 1)
  return { value: ESCAPES[next] ?? `\\${next}`, length: 2 }
}

export const splitLine = (text: string): Words => {
  const words: string[] = []
  let word: string | null = null
  let quote: string | null = null
  for (let at = 0; at < text.length; at++) {
    const character = text.charAt(at)
    if (word === null && /^\\;\s?$/.test(text.slice(at, at + 3))) {
      // An escaped semicolon is a literal argument instead of a command separator.
      word = ';'
      at++
    } else if (character === '\\') {
      if (at + 1 === text.length) return { ok: false, message: 'ends with a lone backslash' }
      const { value, length } = readEscape(text, at)
      if (value !== '' || quote !== null) word = (word ?? '') + value
      at += length - 1
    } else if (character === quote) {
      quote = null
    } else if (quote === null && (character === "'" || character === '"')) {
      quote = character
      word ??= ''
    } else if (quote === null && /\s/.test(character)) {
      if (word !== null) words.push(word)
      word = null
    } else {
      word = (word ?? '') + character
    }
  }
  if (quote !== null) return { ok: false, message: `has an unclosed ${quote}` }
  if (word !== null) words.push(word)
  if (words.some(each => each.includes('\0'))) return { ok: false, message: 'has a NUL character' }
  return { ok: true, words }
}

/** Quotes a word so that `splitLine` reads it back unchanged. */
export const quoteWord = (word: string): string => {
  if (/^[^\s'"\\;]+$/.test(word)) return word
  const escaped = word
    .replace(/["\\]/g, '\\$&')
    .replace(/\p{Cc}/gu, sign => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`)
  return escaped === word && !word.includes("'") ? `'${word}'` : `"${escaped}"`
}
