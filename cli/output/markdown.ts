/**
 * Renders a Markdown page of the manual for a terminal. Text and tables wrap to the width, links say how to follow
 * them, and images are replaced by their description.
 */
import type { Style } from './style.ts'

const INDENT = '  '
const COLUMN_GAP = '  '
const COLUMN_WIDTH_MIN = 12
/** Longer lines are hard to read. Tables may use the whole terminal. */
const PARAGRAPH_WIDTH_MAX = 100
const FENCE = /^\s*```/
const CODE_SPAN = /``\s?(.+?)\s?``|`([^`]+)`/g
const ENTITIES: Readonly<Record<string, string>> = { lt: '<', gt: '>', amp: '&', nbsp: ' ' }

/** Says how to follow a link from a terminal. An empty target stands for the file of the page itself. */
type DescribeLink = (target: string) => string

export const renderPage = (text: string, style: Style, width: number, describeLink: DescribeLink): string => {
  const out: string[] = []
  const plain = (markdown: string): string => stripInline(markdown, describeLink)
  const addParagraph = (mark: string, words: string): void => {
    const wrapped = words === '' ? [] : wrap(words, Math.min(width, PARAGRAPH_WIDTH_MAX) - mark.length)
    out.push(...wrapped.map((part, n) => (n === 0 ? mark : ' '.repeat(mark.length)) + part))
  }
  const lines = text.trimEnd().split('\n')
  for (let at = 0; at < lines.length; at++) {
    const line = lines[at]!
    if (FENCE.test(line)) {
      const block: string[] = []
      for (at++; at < lines.length && !FENCE.test(lines[at]!); at++) block.push(`${INDENT}${lines[at]}`)
      if (line.endsWith('mermaid'))
        addParagraph('', `[Diagram: open ${describeLink('')} in a Markdown viewer]`)
      else out.push(...block)
    } else if (line.startsWith('<!--')) {
      while (at < lines.length && !lines[at]!.includes('-->')) at++
    } else if (line.startsWith('|')) {
      const rows: string[] = []
      for (; lines[at]?.startsWith('|'); at++) rows.push(lines[at]!)
      at--
      const cells = rows.filter((_, n) => n !== 1).map(row => splitCells(row).map(plain))
      out.push(...tableLines(cells, style, width))
    } else if (line.trim() === '') {
      if (out.length > 0 && out.at(-1) !== '') out.push('')
    } else if (line.startsWith('#')) {
      out.push(...wrap(plain(line.replace(/^#+ /, '')), width).map(part => style.paint('bold', part)))
    } else {
      const paragraph = [line]
      while (isContinued(lines[at + 1])) paragraph.push(lines[++at]!.trim().replace(/^> ?/, ''))
      const [mark = ''] = /^\s*(?:(?:[-*>]|\d+\.) )?/.exec(line) ?? []
      addParagraph(mark, plain(paragraph.join(' ').slice(mark.length)))
    }
  }
  return `${out.join('\n')}\n`
}

/** Whether the line continues the previous paragraph. */
const isContinued = (line: string | undefined): boolean =>
  line !== undefined && line.trim() !== '' && !/^(\s*```|<!--|\||#|\s*([-*]|\d+\.) )/.test(line)

/** Strips inline Markdown and HTML. Code spans and link targets are set aside meanwhile, because they are literal. */
const stripInline = (text: string, describeLink: DescribeLink): string => {
  const literals: string[] = []
  const setAside = (literal: string): string => `\ue000${literals.push(literal) - 1}\ue001`
  return text
    .replace(CODE_SPAN, (span, long?: string, short?: string) => {
      const code = long ?? short ?? ''
      // Within a sentence, only the backticks show where a command of several words ends.
      return setAside(code.includes(' ') && span !== text ? span : code)
    })
    .replace(/\\([\\*_<>[\]])/g, (_, character: string) => setAside(character))
    .replace(
      /!\[([^\]]*)\]\([^)]+\)|<img\b[^>]*\balt="([^"]*)"[^>]*>/g,
      (_, alt?: string, htmlAlt?: string) => setAside(`[Image: ${alt ?? htmlAlt}]`),
    )
    .replace(/\[([^\]]+)\]\(([^)]+)\)/g, (_, words: string, target: string) =>
      target.startsWith('#') ? words : `${words} (${setAside(describeLink(target))})`,
    )
    .replace(/<!--.*?-->|<\/?(?:a|br|details|img|p|picture|source|summary)(?: [^>]*)?\/?>/g, ' ')
    .replace(/<(https?:[^>]+)>/g, '$1')
    .replace(/\*\*([^*]+)\*\*/g, '$1')
    .replace(/(?<![\w*])\*(\w[^*]*)\*(?![\w*])/g, '$1')
    .replace(/&(\w+);/g, (entity, name: string) => ENTITIES[name] ?? entity)
    .replace(/\ue000(\d+)\ue001/g, (_, index: string) => literals[Number(index)] ?? '')
    .trim()
}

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

const tableLines = (
  cells: readonly (readonly string[])[],
  style: Style,
  width: number,
): readonly string[] => {
  const widths = columnWidths(cells, width - INDENT.length)
  if (widths === null) return stackedLines(cells, style, width)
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

/** A table that is too wide for columns: each row becomes its first cell, with the other cells labelled below it. */
const stackedLines = (
  [header = [], ...rows]: readonly (readonly string[])[],
  style: Style,
  width: number,
): readonly string[] =>
  rows.flatMap(([first = '', ...others]) => [
    ...wrap(first, width - INDENT.length).map(line => `${INDENT}${style.paint('bold', line)}`),
    ...others.flatMap((cell, n) => {
      const label = others.length > 1 && header[n + 1] ? `${header[n + 1]}: ` : ''
      const lines = cell === '' ? [] : wrap(`${label}${cell}`, width - 3 * INDENT.length)
      return lines.map(line => `${INDENT.repeat(3)}${line}`)
    }),
  ])

/** Splits a table row into cells. An escaped bar is part of its cell. */
const splitCells = (row: string): readonly string[] =>
  row
    .trim()
    .slice(1, -1)
    .split(/(?<!\\)\|/)
    .map(cell => cell.trim().replaceAll('\\|', '|'))

/**
 * Each column is as wide as its longest cell. If the table does not fit, the widest columns shrink first, but not below
 * their longest word. Returns null if that is not enough.
 */
const columnWidths = (cells: readonly (readonly string[])[], width: number): readonly number[] | null => {
  const columns = (cells[0] ?? []).map((_, column) => {
    const texts = cells.map(row => row[column] ?? '')
    const words = texts.flatMap(text => text.split(/\s+/))
    return {
      width: Math.max(1, ...texts.map(text => text.length)),
      widthMin: Math.max(COLUMN_WIDTH_MIN, ...words.map(word => word.length)),
    }
  })
  const available = width - COLUMN_GAP.length * (columns.length - 1)
  while (columns.reduce((sum, column) => sum + column.width, 0) > available) {
    const [widest] = columns
      .filter(column => column.width > column.widthMin)
      .sort((a, b) => b.width - a.width)
    if (widest === undefined) return null
    widest.width -= 1
  }
  return columns.map(column => column.width)
}
