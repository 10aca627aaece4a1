/** Formatting of quantities and phrases for scheduling messages. */

/** Formats millicores as cores: 500 becomes `0.5`. */
export const cores = (millis: number): string => String(Math.round(millis) / 1000)

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'] as const

/** Formats bytes with a binary unit and at most one decimal, such as `512 MiB`. */
export const amount = (bytes: number): string => {
  let value = bytes
  let unit = 0
  while (value >= 1024 && unit < UNITS.length - 1) {
    value /= 1024
    unit++
  }
  return `${Math.round(value * 10) / 10} ${UNITS[unit]}`
}

/** A phrase in singular and plural, for one node and for several: `['lacks label zone=eu', 'lack label zone=eu']`. */
export type Phrase = readonly [one: string, many: string]

export const count = (number: number, [one, many]: Phrase): string =>
  number === 1 ? `1 node ${one}` : `${number} nodes ${many}`

/** Messages are truncated because they are stored in the log and in every snapshot. */
const SENTENCE_LENGTH_MAX = 600

export const shortened = (text: string, lengthMax = SENTENCE_LENGTH_MAX): string =>
  text.length <= lengthMax ? text : `${text.slice(0, lengthMax - 1)}…`
