/** Maps routes to pages. */
import { computed } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { isNamespaceScoped } from '../api/caller.ts'
import { nodes } from '../api/cluster.ts'
import { Missing } from '../parts/inline.tsx'
import { route } from '../route.ts'
import { Access } from './access.tsx'
import { Apply } from './apply/apply.tsx'
import { Consensus } from './consensus/consensus.tsx'
import { Events } from './events.tsx'
import { Logs } from './logs.tsx'
import { Chaos, isBreakable } from './machines/chaos.tsx'
import { Node } from './machines/node.tsx'
import { Stage } from './machines/stage.tsx'
import { Sites } from './sites.tsx'
import { Config } from './storage/config.tsx'
import { Configs, Secrets } from './storage/configs.tsx'
import { Images } from './storage/images.tsx'
import { Volumes } from './storage/volumes.tsx'
import { hasJobs, Jobs } from './workloads/jobs.tsx'
import { Pod } from './workloads/pod.tsx'
import { Workload } from './workloads/workload.tsx'
import { Workloads } from './workloads/workloads.tsx'

type Page = {
  readonly title: string
  readonly path: readonly string[]
  /** The heading in the menu. */
  readonly group: (typeof GROUPS)[number]
  /** The keyboard shortcut. */
  readonly key: string
  readonly show: (name: string | undefined) => ComponentChildren
}

export const GROUPS = ['Cluster', 'Applications', 'Storage', 'Activity'] as const

const page = (group: Page['group'], title: string, key: string, show: Page['show']): Page => ({
  title,
  path: [title.toLowerCase()],
  group,
  key,
  show,
})

const allowsChaos = computed(() => nodes.value.some(isBreakable))

/** The pages that the user can open, in menu order within each group. */
export const pages = computed((): readonly Page[] => [
  { ...page('Cluster', isNamespaceScoped.value ? 'Pods' : 'Machines', '1', () => <Stage />), path: [] },
  ...(isNamespaceScoped.value ? [] : [page('Cluster', 'Consensus', '5', () => <Consensus />)]),
  page('Cluster', 'Access', '6', () => <Access />),
  ...(allowsChaos.value ? [page('Cluster', 'Chaos', hasJobs.value ? '9' : '8', () => <Chaos />)] : []),
  page('Applications', 'Workloads', '2', name =>
    name === undefined ? <Workloads /> : <Workload key={name} name={name} />,
  ),
  ...(hasJobs.value ? [page('Applications', 'Batches', '8', () => <Jobs />)] : []),
  page('Applications', 'Sites', '7', () => <Sites />),
  { ...page('Applications', 'Apply a file', 'a', () => <Apply />), path: ['apply'] },
  page('Storage', 'Volumes', 'v', () => <Volumes />),
  page('Storage', 'Configs', 'c', name =>
    name === undefined ? <Configs /> : <Config key={name} name={name} />,
  ),
  page('Storage', 'Secrets', 's', () => <Secrets />),
  page('Storage', 'Images', 'i', () => <Images />),
  page('Activity', 'Logs', '3', () => <Logs />),
  page('Activity', 'Events', '4', () => <Events />),
])

export const Content = () => {
  const [first, name] = route.value.parts
  if (first === 'pods' && name !== undefined) return <Pod key={name} name={name} />
  if (first === 'nodes' && name !== undefined) return <Node key={name} name={name} />
  // The menu of a namespace-scoped user omits this page, but a link to it still explains why it is denied.
  if (first === 'consensus') return <Consensus />
  const found = pages.value.find(({ path }) => path[0] === first)
  return found === undefined ? <Missing>There is no such page.</Missing> : found.show(name)
}
