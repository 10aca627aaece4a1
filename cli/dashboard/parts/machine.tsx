/** Draws a node as a box that contains its pods. */
import { useComputed } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import type { NodeView } from '../../../node/dialects/native/schema/api.ts'
import { bytes, cores } from '../../output/time.ts'
import { msSinceUpdate, podsByNode } from '../api/cluster.ts'
import { linkTo } from '../route.ts'
import { Meter, State } from './inline.tsx'
import { usageByNode } from './node-usage.tsx'
import { PodBlock } from './pod-block.tsx'

const ROLES = { leader: '★ leader', voter: 'voter', learner: 'learner' } as const

const DISK_STATES = { full: 'disk full', failed: 'disk failed', images: 'image disk full' } as const

/** Returns the node's scheduling status, in the same words as `tutti nodes`. */
export const nodeCondition = (node: NodeView): string => {
  const { state, schedulable, pods, probationMs, podsKeptMs, diskProblem } = node
  if (typeof podsKeptMs === 'number') return 'stopped'
  if (state !== 'alive') return state
  if (!schedulable) return pods > 0 ? 'draining' : 'drained'
  if (diskProblem) return DISK_STATES[diskProblem]
  return typeof probationMs === 'number' && probationMs > msSinceUpdate(node) ? 'on probation' : state
}

export const Machine = ({
  node,
  isSmall,
  children,
}: {
  readonly node: NodeView
  /** Whether pods are drawn without their names. */
  readonly isSmall: boolean
  readonly children?: ComponentChildren
}) => (
  <section class={`machine ${node.state}`} aria-label={`Node ${node.name}`}>
    <header>
      <h2>
        <a href={linkTo(['nodes', node.name])}>{node.name}</a>
      </h2>
      <span class={`role ${node.role}`}>{ROLES[node.role]}</span>
      <State word={nodeCondition(node)} />
    </header>
    {node.state !== 'dead' && (
      <Usage name={node.name} cpu={node.capacity.cpuMillis} memory={node.capacity.memoryBytes} />
    )}
    <Pods node={node.name} isSmall={isSmall} />
    {children}
  </section>
)

/**
 * A separate component, so that it subscribes only to the signals that it displays. An update then re-renders little,
 * regardless of cluster size.
 */
const Usage = ({
  name,
  cpu,
  memory,
}: {
  readonly name: string
  readonly cpu: number
  readonly memory: number
}) => {
  const use = usageByNode.value.get(name)
  const meter = (title: string, used: number | null, total: number, write: (value: number) => string) => (
    <Meter
      name={title}
      used={used}
      total={total}
      text={`${used === null ? '?' : write(Math.min(used, total))} of ${write(total)}`}
    />
  )
  return (
    <>
      {meter('CPU', use?.cpuMillis ?? null, cpu, cores)}
      {meter('Memory', use?.memoryBytes ?? null, memory, bytes)}
    </>
  )
}

const Pods = ({ node, isSmall }: { readonly node: string; readonly isSmall: boolean }) => {
  const own = useComputed(() => podsByNode.value.get(node)).value ?? []
  return (
    <div class="pods">
      {own.map(pod => (
        <PodBlock key={pod.id ?? pod.name} pod={pod} isSmall={isSmall} />
      ))}
      {own.length === 0 && <p class="empty">no pods</p>}
    </div>
  )
}
