/** The page of one node: its resource usage, its pods, and the actors of its daemon. */
import type { ActorView } from '../../../../node/dialects/native/schema/api.ts'
import { bytes, cores } from '../../../output/time.ts'
import { activate, drain } from '../../api/changes.tsx'
import { nodes, podsByNode } from '../../api/cluster.ts'
import { UsageCharts } from '../../charts/usage-charts.tsx'
import { ChangeButton } from '../../parts/confirm.tsx'
import { Facts, Missing, Problem, State } from '../../parts/inline.tsx'
import { nodeCondition } from '../../parts/machine.tsx'
import { usageByNode, useNodeUsage } from '../../parts/node-usage.tsx'
import { PodTable } from '../../parts/pod-table.tsx'
import { useList } from '../../parts/polling.ts'
import { Table } from '../../parts/table.tsx'

const REFRESH_MS = 2_000

export const Node = ({ name }: { readonly name: string }) => {
  useNodeUsage()
  const node = nodes.value.find(each => each.name === name)
  if (node === undefined) return <Missing>There is no node {name}.</Missing>
  const use = usageByNode.value.get(name)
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
            'Disk',
            use?.diskBytes == null
              ? null
              : `${bytes(use.diskBytes)} of ${bytes(use.diskTotalBytes ?? 0)} used`,
          ],
          [
            'Labels',
            Object.entries(node.labels)
              .map(([key, value]) => `${key}=${value}`)
              .join(' ') || null,
          ],
          ['Id', node.id],
        ]}
      />
      <UsageCharts kind="node" name={name} title="Usage" capacity={node.capacity} current={use} />
      <h2>Pods</h2>
      <PodTable pods={podsByNode.value.get(name) ?? []} />
      {state === 'alive' && <Actors name={name} />}
    </>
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
