/** A table whose rows become cards on small screens. Empty columns are hidden. */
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
  groups,
}: {
  /** The accessible name, for screen readers. */
  readonly caption: string
  readonly columns: readonly Column<Row>[]
  readonly rows: readonly Row[]
  readonly keyOf: (row: Row) => string
  readonly empty: ComponentChildren
  /** Groups the rows by key, in the order of their first rows, each group below a heading. */
  readonly groups?: { keyOf(row: Row): string; heading(key: string): ComponentChildren } | undefined
}) => {
  if (rows.length === 0) return <p class="empty">{empty}</p>
  const cells = rows.map(row => columns.map(({ cell }) => cell(row)))
  const shown = columns.map((_, at) => cells.some(row => !isBlank(row[at])))
  const grouped = Map.groupBy(rows.entries(), ([, row]) => groups?.keyOf(row) ?? '')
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
        {[...grouped].map(([key, members]) => (
          <tbody key={key}>
            {groups && (
              <tr class="group">
                <th scope="rowgroup" colSpan={shown.filter(Boolean).length}>
                  {groups.heading(key)}
                </th>
              </tr>
            )}
            {members.map(([number, row]) => (
              <tr key={keyOf(row)}>
                {columns.map(
                  ({ title, isNumber }, at) =>
                    shown[at] && (
                      <td key={title} class={isNumber ? 'number' : undefined} data-title={title}>
                        {isBlank(cells[number]?.[at]) ? null : cells[number]?.[at]}
                      </td>
                    ),
                )}
              </tr>
            ))}
          </tbody>
        ))}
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
    <span class="unseen">{label}</span>
    <input
      type="search"
      placeholder={label}
      value={value}
      data-key="/"
      onInput={event => onChange(event.currentTarget.value)}
    />
  </label>
)
