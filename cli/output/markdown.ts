/**
 * Renders a Markdown page of the manual for a terminal. Text and tables wrap to the width, and links become
 * `tutti help` commands.
 */
import type { Style } from './style.ts'

const INDENT = '  '
const COLUMN_GAP = '  '
const COLUMN_WIDTH_MIN = 12

export const renderPage = (text: string, style: Style, width: number): string => {
  const out: string[] = []
  const lines = text.trimEnd().split('\n')
  for (let at = 0; at < lines.length; at++) {
    const line = lines[at]!
    if (line.startsWith('```')) {
      for (at++; at < lines.length && !lines[at]!.startsWith('```'); at++) out.push(`${INDENT}${lines[at]}`)
    } else if (line.startsWith('|')) {
      const rows: string[] = []
      for (; lines[at]?.startsWith('|'); at++) rows.push(lines[at]!)
      at--
      out.push(...tableLines(rows, style, width))
    } else if (line === '') out.push('')
    else if (line.startsWith('#')) out.push(style.paint('bold', plain(line.replace(/^#+ /, ''))))
    else {
      const paragraph = [line]
      while (isContinued(lines[at + 1])) paragraph.push(lines[++at]!.trim())
      const [, mark = ''] = /^(\s*(?:[-*]|\d+\.) )/.exec(line) ?? []
      const words = plain(paragraph.join(' ')).slice(mark.length)
      out.push(
        ...wrap(words, width - mark.length).map(
          (part, n) => (n === 0 ? mark : ' '.repeat(mark.length)) + part,
        ),
      )
    }
  }
  return `${out.join('\n')}\n`
}

/** Whether the line continues the previous paragraph. */
const isContinued = (line: string | undefined): boolean =>
  line !== undefined && line.trim() !== '' && !/^(```|\||#|\s*([-*]|\d+\.) )/.test(line)

/** Strips inline Markdown, and replaces a link to another page with the command that shows that page. */
const plain = (text: string): string =>
  text
    .replace(/\[([^\]]+)\]\((?:\.\.\/\.\.\/cli\/docs\/)?([\w-]+)\.md(?:#[\w-]+)?\)/g, '$1 (tutti help $2)')
    .replace(/\[([^\]]+)\]\(([^)]+)\)/g, (_, words: string, to: string) =>
      to.startsWith('#') ? words : `${words} (${to})`,
    )
    .replace(/\*\*([^*]+)\*\*/g, '$1')
    .replace(/``\s?(.+?)\s?``|`([^`]+)`/g, (_, long?: string, short?: string) => long ?? short ?? '')

const wrap = (text: string, width: number): readonly string[] => {
  const lines = ['']
  for (const word of text.split(/\s+/)) {
    const last = lines.at(-1)!
    if (last === '') lines[lines.length - 1] = word
    else if (last.length + 1 + word.length <= width) lines[lines.length - 1] = `${last} ${word}`
    else lines.push(word)
  }
  return lines
}

const tableLines = (rows: readonly string[], style: Style, width: number): readonly string[] => {
  const cells = rows.filter((_, n) => n !== 1).map(row => splitCells(row).map(plain))
  const widths = columnWidths(cells, width - INDENT.length)
  return cells.flatMap((row, n) => {
    if (row.every(cell => cell === '')) return []
    const wrapped = row.map((cell, column) => wrap(cell, widths[column]!))
    const height = Math.max(...wrapped.map(cell => cell.length))
    return Array.from({ length: height }, (_, at) => {
      const line = wrapped.map((cell, column) => (cell[at] ?? '').padEnd(widths[column]!)).join(COLUMN_GAP)
      return `${INDENT}${n === 0 ? style.paint('bold', line.trimEnd()) : line.trimEnd()}`
    })
  })
}

/** Splits a table row into cells. An escaped bar is part of its cell. */
const splitCells = (row: string): readonly string[] =>
  row
    .trim()
    .slice(1, -1)
    .split(/(?<!\\)\|/)
    .map(cell => cell.trim().replaceAll('\\|', '|'))

/** Each column is as wide as its longest cell. If the table does not fit, the widest columns shrink first. */
const columnWidths = (cells: readonly (readonly string[])[], width: number): readonly number[] => {
  const widths = (cells[0] ?? []).map((_, column) =>
    Math.max(...cells.map(row => (row[column] ?? '').length), 1),
  )
  const available = width - COLUMN_GAP.length * (widths.length - 1)
  while (widths.reduce((sum, each) => sum + each, 0) > available) {
    const widest = Math.max(...widths)
    if (widest <= COLUMN_WIDTH_MIN) break
    widths[widths.indexOf(widest)] = widest - 1
  }
  return widths
}
