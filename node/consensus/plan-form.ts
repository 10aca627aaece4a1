/**
 * The compact encoding of scheduler plans in the Raft log, used once all members support protocol 4. The new pods of a
 * workload differ in only a few fields, so the common fields are stored once (dictionary encoding). Decoded pods share
 * those fields in memory too.
 */
import assert from 'node:assert'
import {
  type Command,
  isSame,
  type NodeId,
  type PlanChange,
  type PodId,
  type PodPort,
} from '../../scheduler/index.ts'

type NewPod = Extract<PlanChange, { type: 'start' }>['pod']
type PerPod = 'id' | 'slot' | 'node' | 'ports'

/**
 * Consecutive `start` changes in columnar form, with one array element per pod. `kind` and `node` hold indexes into
 * `kinds` (the common pod fields) and `nodes`.
 */
type Starts = {
  readonly type: 'starts'
  readonly kinds: readonly Omit<NewPod, PerPod>[]
  readonly nodes: readonly NodeId[]
  readonly kind: readonly number[]
  readonly id: readonly PodId[]
  readonly slot: readonly number[]
  readonly node: readonly number[]
  /** Absent if no pod has a port. */
  readonly ports?: readonly (readonly PodPort[])[]
}

type CompactChange = Exclude<PlanChange, { type: 'start' }> | Starts

const NO_PORTS: readonly PodPort[] = []

/** Compacts the plan of a `plan/Apply` command. Returns other commands unchanged. */
export const compactPlan = (command: Command): unknown => {
  if (command.type !== 'plan/Apply') return command
  const changes: CompactChange[] = []
  let pods: NewPod[] = []
  const flush = (): void => {
    if (pods.length > 0) changes.push(encodeStarts(pods))
    pods = []
  }
  for (const change of command.plan.changes) {
    if (change.type === 'start') pods.push(change.pod)
    else {
      flush()
      changes.push(change)
    }
  }
  flush()
  return { ...command, plan: { ...command.plan, changes } }
}

const encodeStarts = (pods: readonly NewPod[]): Starts => {
  const kinds: Omit<NewPod, PerPod>[] = []
  /** Maps workload and generation to the index of their latest entry in `kinds`. */
  const last = new Map<string, number>()
  const nodes = new Map<NodeId, number>()
  const kind = pods.map(({ id: _id, slot: _slot, node: _node, ports: _ports, ...rest }) => {
    const key = `${rest.workload} ${rest.generation}`
    const known = last.get(key)
    if (known !== undefined && isSame(kinds[known], rest)) return known
    last.set(key, kinds.length)
    return kinds.push(rest) - 1
  })
  const node = pods.map(pod => {
    const index = nodes.get(pod.node) ?? nodes.size
    nodes.set(pod.node, index)
    return index
  })
  return {
    type: 'starts',
    kinds,
    nodes: [...nodes.keys()],
    kind,
    id: pods.map(({ id }) => id),
    slot: pods.map(({ slot }) => slot),
    node,
    ...(pods.some(({ ports }) => ports.length > 0) ? { ports: pods.map(({ ports }) => ports) } : {}),
  }
}

/** The inverse of `compactPlan`. Throws if an index is out of range. */
export const expandPlan = (command: Command): Command => {
  if (command.type !== 'plan/Apply') return command
  const changes = command.plan.changes as readonly (PlanChange | Starts)[]
  if (!changes.some(({ type }) => type === 'starts')) return command
  return {
    ...command,
    plan: {
      ...command.plan,
      changes: changes.flatMap(change => (change.type === 'starts' ? decodeStarts(change) : [change])),
    },
  }
}

const decodeStarts = ({ kinds, nodes, kind, id, slot, node, ports }: Starts): readonly PlanChange[] => {
  assert(kind.length === id.length && slot.length === id.length && node.length === id.length)
  return id.map((podId, at) => {
    const common = kinds[kind[at]!]
    const nodeId = nodes[node[at]!]
    assert(common !== undefined && nodeId !== undefined)
    const pod = { id: podId, ...common, slot: slot[at]!, node: nodeId, ports: ports?.[at] ?? NO_PORTS }
    return { type: 'start', pod } as const
  })
}
