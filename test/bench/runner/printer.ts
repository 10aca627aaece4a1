/** Prints a benchmark's output line by line. The name is the last column, so the widths are known before the first row. */
import type { Report, Row } from '../row.ts'

export type Output = {
  /** Receives notes and the table. */
  print(line: string): void
  progress(text: string): void
  save(rows: readonly Row[]): void
}

const WIDTHS = [8, 12, 12, 10] as const

const formatLine = (cells: readonly string[], name: string): string =>
  `  ${cells.map((cell, column) => cell.padStart(WIDTHS[column]!)).join('')}  ${name}`

const formatFigure = (figure: number): string => figure.toFixed(figure < 100 ? 2 : 0)

export const createReport = ({ print, progress, save }: Output): Report => {
  let hasHeader = false
  return {
    note(...lines) {
      for (const line of lines) print(`  ${line}`)
    },
    rows(...rows) {
      for (const { name, clients, ours, peer, ratio } of rows) {
        if (!hasHeader) print(formatLine(['clients', 'ours', 'peer', 'ratio'], 'name'))
        hasHeader = true
        print(formatLine([String(clients), formatFigure(ours), formatFigure(peer), ratio.toFixed(3)], name))
      }
      save(rows)
    },
    progress,
  }
}
