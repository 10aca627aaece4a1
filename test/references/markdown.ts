/** Markdown for the generated pages. */

export const code = (text: string): string => `\`${text}\``

/** Escapes plain text, such as a flag's description, so that Markdown displays it unchanged. */
export const plain = (text: string): string =>
  text.replace(/`[^`]*`|[^\s`]*[*<][^\s`]*/g, word => (word.startsWith('`') ? word : code(word)))

const formatRow = (cells: readonly string[]): string =>
  `|${cells.map(cell => (cell === '' ? ' ' : ` ${cell.replaceAll('|', '\\|')} `)).join('|')}|`

export const table = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  [formatRow(head), `|${'---|'.repeat(head.length)}`, ...rows.map(formatRow)].join('\n')

/** Joins the blocks of a page, and ends it with a notice for contributors. */
export const page = (blocks: readonly string[]): string =>
  `${[...blocks, '`npm run docs` generates this page from the code.'].join('\n\n')}\n`
