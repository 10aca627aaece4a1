/** The Images page: the container images on all nodes, with the workloads that need them. */
import type { ImageView } from '../../../../node/dialects/native/schema/images.ts'
import { age, bytes } from '../../../output/time.ts'
import { WorkloadLinks } from '../../parts/inline.tsx'
import { ListPage } from './list-page.tsx'

/** Each request queries the container engine of every node. */
const REFRESH_MS = 30_000
const NODES_NAMED_MAX = 5

/** Shortens a digest to twelve digits, as Docker does. */
const shorten = (text: string): string => text.replace(/(sha256:[\da-f]{12})[\da-f]+$/, '$1')

export const Images = () => (
  <ListPage<ImageView>
    title="Images"
    path="images"
    everyMs={REFRESH_MS}
    intro="The images on all reachable nodes. A size includes the layers that an image shares with others."
    empty="No node has an image yet. Nodes pull an image when a pod needs it."
    usersOf={({ workloads }) => workloads}
    keyOf={({ name, id }) => `${name} ${id}`}
    columns={[
      { title: 'Image', cell: ({ name }) => <span class="text">{shorten(name)}</span> },
      {
        title: 'Nodes',
        cell: ({ nodes }) => (nodes.length > NODES_NAMED_MAX ? `${nodes.length} nodes` : nodes.join(', ')),
      },
      { title: 'ID', cell: ({ id }) => <code>{shorten(id).replace('sha256:', '')}</code> },
      { title: 'Size', cell: image => bytes(image.bytes), isNumber: true },
      { title: 'Age', cell: ({ ageMs }) => age(ageMs), isNumber: true },
    ]}
    lastColumns={[
      {
        title: 'For a rollback of',
        cell: ({ rollbacks }) => rollbacks.length > 0 && <WorkloadLinks names={rollbacks} />,
      },
    ]}
  />
)
