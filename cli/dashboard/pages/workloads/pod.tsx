/** The page of one pod: its containers, its logs, a terminal, and the reasons for its placement. */
import type { ComponentChildren } from 'preact'
import type { PodView } from '../../../../node/dialects/native/schema/api.ts'
import { pods } from '../../api/cluster.ts'
import { podCondition } from '../../parts/condition.ts'
import { Facts, Missing, State } from '../../parts/inline.tsx'
import { LogLines } from '../../parts/log-lines.tsx'
import { Reasons } from '../../parts/reasons.tsx'
import { Table } from '../../parts/table.tsx'
import { linkTo, route } from '../../route.ts'
import { Terminal } from './terminal.tsx'

const TABS = ['state', 'logs', 'terminal', 'why'] as const
type Tab = (typeof TABS)[number]

const TITLES: Readonly<Record<Tab, string>> = {
  state: 'State',
  logs: 'Logs',
  terminal: 'Terminal',
  why: 'Why here',
}

export const Pod = ({ name }: { readonly name: string }) => {
  // A terminating pod and its replacement can have the same name. Show the newer one.
  const pod = pods.value.findLast(each => each.name === name)
  if (pod === undefined) return <Missing>There is no pod {name} now.</Missing>
  const tab = TABS.find(each => each === route.value.query.get('tab')) ?? 'state'
  return (
    <>
      <header class="bar">
        <h1>{name}</h1>
        <State word={podCondition(pod)} />
        <span>
          of <a href={linkTo(['workloads', pod.workload])}>{pod.workload}</a>
        </span>
        {pod.node !== null && (
          <span>
            on <a href={linkTo(['nodes', pod.node])}>{pod.node}</a>
          </span>
        )}
      </header>
      {pod.reason !== null && <p class="news">{pod.reason}</p>}
      <nav class="menu tabs" aria-label={`Parts of ${name}`}>
        {TABS.map(each => (
          <a key={each} href={linkTo(['pods', name], { tab: each })} aria-current={each === tab && 'page'}>
            {TITLES[each]}
          </a>
        ))}
      </nav>
      {renderTab(tab, pod)}
    </>
  )
}

const renderTab = (tab: Tab, pod: PodView): ComponentChildren => {
  switch (tab) {
    case 'state':
      return <Containers pod={pod} />
    case 'logs':
      return <LogLines targets={[pod.name]} />
    case 'terminal':
      return <Terminal key={pod.id ?? ''} target={pod.name} />
    case 'why':
      return <Reasons target={pod.name} />
  }
}

const Containers = ({ pod }: { readonly pod: PodView }) => (
  <>
    <Facts
      facts={[
        ['Id', pod.id],
        ['Version', pod.generation],
        ['Restarts', pod.restarts],
        ['Pod address', pod.ownAddress ?? null],
        [
          'Ports',
          pod.ports.length === 0
            ? null
            : pod.ports
                .map(
                  ({ host, container }) =>
                    `${pod.address}:${host}${container === 0 ? '' : ` → ${container}`}`,
                )
                .join(', '),
        ],
      ]}
    />
    <Table
      caption="Containers"
      rows={pod.containers}
      keyOf={({ name }) => name}
      empty="It has no containers yet."
      columns={[
        { title: 'Container', cell: ({ name }) => name },
        { title: 'State', cell: ({ state }) => <State word={pod.isNodeDead ? 'unknown' : state} /> },
        { title: 'Image', cell: ({ image }) => image && <span class="text">{image}</span> },
        { title: 'Restarts', cell: ({ restarts = 0 }) => restarts, isNumber: true },
        { title: 'Exit code', cell: ({ exitCode }) => exitCode, isNumber: true },
      ]}
    />
  </>
)
