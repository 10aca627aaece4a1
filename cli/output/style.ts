/**
 * Colours and glyphs, chosen once per command. A state always has a glyph and a word, so that it is readable without
 * colour.
 */
import { styleText } from 'node:util'
import { GLYPHS, type StateTone, toneOf } from './state-tone.ts'

export type Tone = StateTone | 'dim' | 'bold' | 'accent'

export type Tint = 'cyan' | 'yellow' | 'magenta' | 'green' | 'blue' | 'red'

export type Style = {
  readonly hasColour: boolean
  readonly isAscii: boolean
  /** Colours the text by its meaning. Returns it unchanged if colour is disabled. */
  paint(tone: Tone, text: string): string
  /** Colours the text with a colour that has no meaning, such as to tell pods apart in logs. */
  tint(colour: Tint, text: string): string
  /** Formats a state with its glyph: `● running`. */
  state(word: string): string
  /** `✔`, or `ok` in ASCII. */
  readonly done: string
  readonly gutter: string
}

const COLOURS = {
  good: 'green',
  busy: 'yellow',
  idle: 'gray',
  bad: 'red',
  dim: 'gray',
  bold: 'bold',
  accent: 'cyan',
} as const

const ASCII_GLYPHS = { good: '*', busy: '~', idle: 'o', bad: 'x' } as const

export const makeStyle = (options: { readonly hasColour: boolean; readonly isAscii: boolean }): Style => {
  const paint = (tone: Tone, text: string): string =>
    options.hasColour ? styleText(COLOURS[tone], text, { validateStream: false }) : text
  const glyphs = options.isAscii ? ASCII_GLYPHS : GLYPHS
  return {
    ...options,
    paint,
    tint: (colour, text) => (options.hasColour ? styleText(colour, text, { validateStream: false }) : text),
    state: word => paint(toneOf(word), `${glyphs[toneOf(word)]} ${word}`),
    done: paint('good', options.isAscii ? 'ok' : '✔'),
    gutter: options.isAscii ? '|' : '│',
  }
}

/**
 * Whether to colour a stream. In order of precedence: `--no-color`, FORCE_COLOR, NO_COLOR, TERM=dumb and CI, and
 * whether the stream is a terminal.
 */
export const wantsColour = (options: {
  readonly flag: boolean
  readonly isTTY: boolean
  readonly forceColor: string | undefined
  readonly noColor: string | undefined
  readonly term: string | undefined
  readonly ci: string | undefined
}): boolean => {
  if (!options.flag) return false
  if (options.forceColor !== undefined && options.forceColor !== '') {
    return options.forceColor !== '0' && options.forceColor !== 'false'
  }
  if (options.noColor !== undefined && options.noColor !== '') return false
  return options.isTTY && options.term !== 'dumb' && !options.ci
}
