/** The layout that the storage pages share: a filterable table of one API list. */
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { Problem, WorkloadLinks } from '../../parts/inline.tsx'
import { useList } from '../../parts/polling.ts'
import { type Column, Filter, matches, Table } from '../../parts/table.tsx'

export const ListPage = <Item extends { readonly name: string }>({
  title,
  path,
  everyMs = 5_000,
  intro,
  empty,
  columns,
  lastColumns = [],
  usersOf,
  keyOf = ({ name }) => name,
}: {
  readonly title: string
  readonly path: string
  readonly everyMs?: number
  readonly intro: ComponentChildren
  readonly empty: ComponentChildren
  readonly columns: readonly Column<Item>[]
  /** The columns after "Used by". */
  readonly lastColumns?: readonly Column<Item>[]
  /** Returns the workloads that use an item. The filter matches their names, too. */
  readonly usersOf: (item: Item) => readonly string[]
  readonly keyOf?: (item: Item) => string
}) => {
  const { items, problem } = useList<Item>(path, {}, everyMs)
  const [filter, setFilter] = useState('')
  const usedBy: Column<Item> = { title: 'Used by', cell: item => <UsedBy names={usersOf(item)} /> }
  return (
    <>
      <header class="bar">
        <h1>{title}</h1>
        <Filter value={filter} onChange={setFilter} />
      </header>
      <p class="intro">{intro}</p>
      {problem && <Problem problem={problem} />}
      {items === null ? (
        problem === null && <p class="empty">…</p>
      ) : (
        <Table
          caption={title}
          columns={[...columns, usedBy, ...lastColumns]}
          rows={items.filter(item => matches([item.name, ...usersOf(item)].join(' '), filter))}
          keyOf={keyOf}
          empty={filter === '' ? empty : `Nothing matches "${filter}".`}
        />
      )}
    </>
  )
}

export const UsedBy = ({ names }: { readonly names: readonly string[] }) =>
  names.length === 0 ? <span class="dim">no workload</span> : <WorkloadLinks names={names} />
