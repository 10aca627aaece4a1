/** A table of pods. */
import type { PodView } from '../../../node/dialects/native/schema/api.ts'
import { age } from '../../output/time.ts'
import { msSinceUpdate } from '../api/cluster.ts'
import { linkTo } from '../route.ts'
import { podCondition } from './condition.ts'
import { NodeLink, State } from './inline.tsx'
import { type Column, Table } from './table.tsx'

const columns: readonly Column<PodView>[] = [
  { title: 'Pod', cell: ({ name }) => <a href={linkTo(['pods', name])}>{name}</a> },
  { title: 'State', cell: pod => <State word={podCondition(pod)} /> },
  { title: 'Node', cell: ({ node }) => node && <NodeLink name={node} /> },
  { title: 'Restarts', cell: ({ restarts }) => restarts, isNumber: true },
  { title: 'Age', cell: pod => age(pod.ageMs + msSinceUpdate(pod)), isNumber: true },
  { title: 'Address', cell: ({ ownAddress, address }) => ownAddress ?? address },
  { title: 'Version', cell: ({ generation }) => generation, isNumber: true },
  { title: 'Reason', cell: ({ reason }) => reason && <span class="text">{reason}</span> },
]

export const PodTable = ({ pods }: { readonly pods: readonly PodView[] }) => (
  <Table
    caption="Pods"
    columns={columns}
    rows={pods}
    keyOf={({ id, name }) => id ?? name}
    empty="There are no pods."
  />
)
