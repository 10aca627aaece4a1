/** The envelope of every list: which node answers, and how fresh its state is. */
import type { ViewInput } from '../../api/operations/view-input.ts'
import type { List, ListMeta } from './schema.ts'

export const listOf = <Item>(input: ViewInput, items: readonly Item[]): List<Item> => ({
  apiVersion: 'tutti/v1',
  items,
  meta: metaOf(input),
})

const metaOf = ({ self, state, status }: ViewInput): ListMeta => ({
  node: self.name,
  index: state.index,
  term: status.term,
  ageMs: status.ageMs === null ? null : Math.round(status.ageMs),
})
