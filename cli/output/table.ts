/**
 * Borderless tables. Each column is as wide as its widest cell. Cells are truncated only if a maximum width is given.
 */
import { createRequire } from 'node:module'
import { stripVTControlCharacters } from 'node:util'
import { escapeLine } from './escape.ts'
import type { Style } from './style.ts'

export type Column<Row> = {
  readonly title: string
  /** The cell's value, unescaped and without colour. Null is shown as `-`. */
  cell(row: Row): string | number | null
  /** A `state` cell gets a glyph and a colour. A `text` cell may be truncated to fit the terminal. */
  readonly as?: 'state' | 'text'
  /** Truncates this column before the other `text` columns. */
  readonly isCutFirst?: true
  /** Shown with `-o wide` only. */
  readonly isWide?: boolean
}

const GAP = '  '
const TEXT_WIDTH_MIN = 12

const require = createRequire(import.meta.url)
// A fast path: printable ASCII, Latin letters and the glyphs of style.ts are one column wide. Only other text needs
// string-width, which is slow to load.
const NARROW = /^[\x20-\x7e\u00a1-\u02ff\u2026\u2500-\u25ff\u2714\u2717\u00b7]*$/

/** The display width of the text in terminal columns, ignoring colour codes. */
export const widthOf = (text: string): number => {
  const plain = stripVTControlCharacters(text)
  if (NARROW.test(plain)) return plain.length
  const stringWidth = (require('string-width') as { default: (text: string) => number }).default
  return stringWidth(plain)
}

export const padEnd = (text: string, width: number): string =>
  text + ' '.repeat(Math.max(0, width - widthOf(text)))

const truncate = (text: string, width: number): string => {
  if (widthOf(text) <= width) return text
  let prefix = ''
  for (const character of text) {
    if (widthOf(prefix + character) > width - 1) break
    prefix += character
  }
  return `${prefix}…`
}

/** Shrinks the widest flexible columns until the table fits. */
const shrink = (widths: number[], flexible: readonly number[], widthMax: number): void => {
  const widthAt = (at: number): number => widths[at] ?? 0
  let excess = widths.reduce((sum, width) => sum + width + GAP.length, -GAP.length) - widthMax
  while (excess > 0) {
    const [widest, next] = flexible.toSorted((a, b) => widthAt(b) - widthAt(a))
    if (widest === undefined || widthAt(widest) <= TEXT_WIDTH_MIN) return
    const least = next === undefined ? 0 : widthAt(next) - 1
    const taken = Math.min(excess, widthAt(widest) - Math.max(TEXT_WIDTH_MIN, least))
    widths[widest] = widthAt(widest) - taken
    excess -= taken
  }
}

/** Formats key-value pairs as aligned lines. */
export const factLines = (
  facts: readonly (readonly [title: string, text: string])[],
  style: Style,
  width = 8,
): readonly string[] => facts.map(([title, text]) => `${style.paint('dim', title.padEnd(width))} ${text}`)

export type TableOptions = {
  readonly style: Style
  readonly isWide?: boolean
  readonly hasHeader?: boolean
  /** The terminal's width. Absent for a pipe, where nothing is truncated. */
  readonly widthMax?: number | undefined
  /** Minimum column widths. Updated in place, so that rows printed later line up with earlier ones. */
  readonly widths?: number[]
}

/** Renders the table as lines. Without rows, there is no header either. */
export const table = <Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  options: TableOptions,
): string[] => {
  if (rows.length === 0) return []
  const { style } = options
  const visible = columns.filter(column => options.isWide === true || column.isWide !== true)
  const cells = rows.map(row =>
    visible.map(column => {
      const text = escapeLine(String(column.cell(row) ?? '-')) || '-'
      return column.as === 'state' && text !== '-' ? style.state(text) : text
    }),
  )
  const titles = options.hasHeader === false ? [] : [visible.map(column => style.paint('dim', column.title))]
  const lines = [...titles, ...cells]
  const widths = options.widths ?? []
  for (const at of visible.keys()) {
    widths[at] = Math.max(widths[at] ?? 0, ...lines.map(line => widthOf(line[at] ?? '')))
  }
  if (options.widthMax !== undefined) {
    const flexible = [...visible.keys()].filter(at => visible[at]?.as === 'text')
    const lesser = flexible.filter(at => visible[at]?.isCutFirst)
    for (const cuttable of [lesser, flexible]) shrink(widths, cuttable, options.widthMax)
    for (const line of cells) for (const at of flexible) line[at] = truncate(line[at] ?? '', widths[at] ?? 0)
  }
  return lines.map(line =>
    line
      .map((cell, at) => (at === line.length - 1 ? cell : padEnd(cell, widths[at] ?? 0)))
      .join(GAP)
      .trimEnd(),
  )
}
