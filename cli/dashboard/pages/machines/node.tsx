/** The page of one node: its resource usage, its pods, and the actors of its daemon. */
import type { ActorView, NodeView } from '../../../../node/dialects/native/schema/api.ts'
import { bytes, cores } from '../../../output/time.ts'
import { activate, drain } from '../../api/changes.tsx'
import { nodes, podsByNode } from '../../api/cluster.ts'
import { Chart } from '../../parts/chart.tsx'
import { ChangeButton } from '../../parts/confirm.tsx'
import { Facts, Meter, Missing, Problem, State } from '../../parts/inline.tsx'
import { nodeCondition } from '../../parts/machine.tsx'
import { usageByNode, useNodeUsage } from '../../parts/node-usage.tsx'
import { PodTable } from '../../parts/pod-table.tsx'
import { useList } from '../../parts/polling.ts'
import { Table } from '../../parts/table.tsx'

const REFRESH_MS = 2_000

export const Node = ({ name }: { readonly name: string }) => {
  const node = nodes.value.find(each => each.name === name)
  if (node === undefined) return <Missing>There is no node {name}.</Missing>
  const { schedulable, state, role, ailing, ailments = [] } = node
  const warnings = typeof ailing === 'string' ? [`Drained by the cluster: ${ailing}`] : ailments
  return (
    <>
      <header class="bar">
        <h1>{name}</h1>
        <State word={nodeCondition(node)} />
        <span>{role}</span>
        <div class="actions">
          {schedulable ? (
            <ChangeButton change={drain(node)}>Drain</ChangeButton>
          ) : (
            <ChangeButton change={activate(node)}>Activate</ChangeButton>
          )}
        </div>
      </header>
      {warnings.length > 0 && <p class="news">{warnings.join('. ')}</p>}
      <Facts
        facts={[
          ['Address', node.address],
          ['Runtime', node.runtime],
          ['Version', node.version],
          ['Health', node.health == null ? null : `${node.health} of 100`],
          ['Reserved', `${cores(node.reserved.cpuMillis)} cores, ${bytes(node.reserved.memoryBytes)}`],
          [
            'Labels',
            Object.entries(node.labels)
              .map(([key, value]) => `${key}=${value}`)
              .join(' ') || null,
          ],
          ['Id', node.id],
        ]}
      />
      <Usage node={node} />
      <h2>Pods</h2>
      <PodTable pods={podsByNode.value.get(name) ?? []} />
      {state === 'alive' && <Actors name={name} />}
    </>
  )
}

const Usage = ({ node: { name, capacity } }: { readonly node: NodeView }) => {
  useNodeUsage()
  const use = usageByNode.value.get(name)
  if (use === undefined) return null
  if (use.error !== null) return <p class="news">{use.error}</p>
  const show = (value: number | null, write: (value: number) => string): string =>
    value === null ? 'unknown' : write(value)
  return (
    <div class="charts">
      <figure>
        <figcaption>
          CPU <b>{show(use.cpuMillis, cores)}</b> of {cores(capacity.cpuMillis)} cores
        </figcaption>
        <Chart values={use.series.cpu} max={capacity.cpuMillis} label="CPU usage" />
      </figure>
      <figure>
        <figcaption>
          Memory <b>{show(use.memoryBytes, bytes)}</b> of {bytes(capacity.memoryBytes)}
        </figcaption>
        <Chart values={use.series.memory} max={capacity.memoryBytes} label="Memory usage" />
      </figure>
      <figure>
        <figcaption>
          Disk <b>{show(use.diskBytes, bytes)}</b> of {show(use.diskTotalBytes, bytes)}
        </figcaption>
        <Meter name="" used={use.diskBytes} total={use.diskTotalBytes} text="" />
      </figure>
    </div>
  )
}

/**
 * Lists the daemon's actors, its internal components. A full mailbox or a rising restart count shows which component
 * has a problem.
 */
const Actors = ({ name }: { readonly name: string }) => {
  const { items, problem } = useList<ActorView>('actors', { node: name }, REFRESH_MS)
  return (
    <details>
      <summary>Actors of the daemon</summary>
      {problem && <Problem problem={problem} />}
      <Table
        caption={`Actors of ${name}`}
        rows={items ?? []}
        keyOf={({ path }) => path}
        empty="…"
        columns={[
          { title: 'Actor', cell: ({ path }) => path },
          { title: 'Mailbox', cell: ({ mailbox, mailboxMax }) => `${mailbox}/${mailboxMax}`, isNumber: true },
          { title: 'Received', cell: ({ receivedCount }) => receivedCount, isNumber: true },
          { title: 'Dropped', cell: ({ droppedCount }) => droppedCount, isNumber: true },
          { title: 'Restarts', cell: ({ restartCount }) => restartCount, isNumber: true },
          { title: 'Last crash', cell: ({ lastCrash }) => lastCrash ?? '' },
        ]}
      />
    </details>
  )
}
