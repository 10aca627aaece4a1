/** A table that scrolls horizontally on small screens. Empty columns are hidden. */
import type { ComponentChildren } from 'preact'

export type Column<Row> = {
  readonly title: string
  readonly cell: (row: Row) => ComponentChildren
  readonly isNumber?: boolean
}

const isBlank = (cell: ComponentChildren): boolean => cell == null || cell === false || cell === ''

export const Table = <Row,>({
  caption,
  columns,
  rows,
  keyOf,
  empty,
}: {
  /** The accessible name, for screen readers. */
  readonly caption: string
  readonly columns: readonly Column<Row>[]
  readonly rows: readonly Row[]
  readonly keyOf: (row: Row) => string
  readonly empty: ComponentChildren
}) => {
  if (rows.length === 0) return <p class="empty">{empty}</p>
  const cells = rows.map(row => columns.map(({ cell }) => cell(row)))
  const shown = columns.map((_, at) => cells.some(row => !isBlank(row[at])))
  return (
    // Focusable, so that it can be scrolled with the keyboard.
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a region that scrolls
    <section class="table" tabIndex={0} aria-label={caption}>
      <table>
        <thead>
          <tr>
            {columns.map(
              ({ title, isNumber }, at) =>
                shown[at] && (
                  <th key={title} scope="col" class={isNumber ? 'number' : undefined}>
                    {title}
                  </th>
                ),
            )}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, number) => (
            <tr key={keyOf(row)}>
              {columns.map(
                ({ title, isNumber }, at) =>
                  shown[at] && (
                    <td key={title} class={isNumber ? 'number' : undefined}>
                      {cells[number]?.[at]}
                    </td>
                  ),
              )}
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  )
}

/** Case-insensitive substring match. */
export const matches = (text: string, filter: string): boolean =>
  text.toLowerCase().includes(filter.toLowerCase())

export const Filter = ({
  value,
  onChange,
  label = 'Filter',
}: {
  readonly value: string
  readonly onChange: (value: string) => void
  readonly label?: string
}) => (
  <label class="filter">
    <span>{label}</span>
    <input type="search" value={value} data-key="/" onInput={event => onChange(event.currentTarget.value)} />
  </label>
)
