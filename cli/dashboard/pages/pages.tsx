/** Maps routes to pages. */
import { computed } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { nodes } from '../api/cluster.ts'
import { Missing } from '../parts/inline.tsx'
import { route } from '../route.ts'
import { Access } from './access.tsx'
import { Consensus } from './consensus/consensus.tsx'
import { Events } from './events.tsx'
import { Logs } from './logs.tsx'
import { Chaos, isBreakable } from './machines/chaos.tsx'
import { Node } from './machines/node.tsx'
import { Stage } from './machines/stage.tsx'
import { Sites } from './sites.tsx'
import { hasJobs, Jobs } from './workloads/jobs.tsx'
import { Pod } from './workloads/pod.tsx'
import { Workload } from './workloads/workload.tsx'
import { Workloads } from './workloads/workloads.tsx'

type Page = {
  readonly title: string
  readonly path: readonly string[]
  readonly show: (name: string | undefined) => ComponentChildren
}

const JOBS: Page = { title: 'Batches', path: ['batches'], show: () => <Jobs /> }
const CHAOS: Page = { title: 'Chaos', path: ['chaos'], show: () => <Chaos /> }

const PAGES: readonly Page[] = [
  { title: 'Machines', path: [], show: () => <Stage /> },
  {
    title: 'Workloads',
    path: ['workloads'],
    show: name => (name === undefined ? <Workloads /> : <Workload key={name} name={name} />),
  },
  { title: 'Logs', path: ['logs'], show: () => <Logs /> },
  { title: 'Events', path: ['events'], show: () => <Events /> },
  { title: 'Consensus', path: ['consensus'], show: () => <Consensus /> },
  { title: 'Access', path: ['access'], show: () => <Access /> },
  { title: 'Sites', path: ['sites'], show: () => <Sites /> },
]

const allowsChaos = computed(() => nodes.value.some(isBreakable))

/** The pages in menu order. A page's position is also its keyboard shortcut. */
export const pages = computed(() => [
  ...PAGES,
  ...(hasJobs.value ? [JOBS] : []),
  ...(allowsChaos.value ? [CHAOS] : []),
])

export const Content = () => {
  const [first, name] = route.value.parts
  if (first === 'pods' && name !== undefined) return <Pod key={name} name={name} />
  if (first === 'nodes' && name !== undefined) return <Node key={name} name={name} />
  const page = pages.value.find(({ path }) => path[0] === first)
  return page === undefined ? <Missing>There is no such page.</Missing> : page.show(name)
}
