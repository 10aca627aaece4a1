/** Finds what has changed for a reader since the last look. Rows are replaced when they change, so most are compared at no cost. */
import {
  type Node,
  type NodeId,
  type Pod,
  podsOfWorkload,
  type State,
  type Workload,
} from '../../../../scheduler/index.ts'
import type { ViewInput } from '../../../api/operations/view-input.ts'
import { isOwn } from '../../../api/requests/access.ts'
import type { Caller } from '../../../peers/caller.ts'
import type { NodeView } from '../schema.ts'
import { nodesView, statusView } from '../view-cluster.ts'
import { podsView, workloadView } from '../view-workloads.ts'
import type { LiveUpdate, LiveWorkload } from './schema.ts'

type Seen = {
  readonly workload: Workload | undefined
  readonly pods: readonly Pod[]
  /** When the watch of an update ends, its view changes without an entry in the log. */
  readonly watchedUntilMs: number
}

/** Takes a few milliseconds. */
const PORTION_PODS = 250

/** They pass by themselves, and are no news. */
const TIMES: ReadonlySet<string> = new Set(['ageMs', 'watchMs', 'probationMs', 'podsKeptMs'])

const textOf = (views: readonly NodeView[]): string =>
  JSON.stringify(views, (key, value: unknown) => (TIMES.has(key) ? undefined : value))

/**
 * Each call of the returned function tells the changes since the one before; the first one tells everything. It does so in portions, and
 * the event loop may turn between them.
 */
export const createLiveView = (caller: Caller): ((input: ViewInput) => Iterable<LiveUpdate>) => {
  const seen = new Map<string, Seen>()
  let nodes: ReadonlyMap<NodeId, Node> = new Map()
  let nodesText = ''
  let isWhole = true

  function* workloadsOf(input: ViewInput): Iterable<Record<string, LiveWorkload>> {
    const { state, nowMs } = input
    const present = new Map(state.nodes)
    let changed: Record<string, LiveWorkload> = {}
    let podCount = 0
    for (const name of namesIn(state, caller)) {
      const before = seen.get(name)
      const workload = state.workloads.get(name)
      const pods = podsOfWorkload(state, name)
      const isAsBefore =
        before !== undefined &&
        nowMs < before.watchedUntilMs &&
        before.workload === workload &&
        isSame(before.pods, pods) &&
        // A pod's view also tells of its node.
        pods.every(({ node }) => nodes.get(node) === present.get(node))
      if (isAsBefore) continue
      const view = workload === undefined ? null : workloadView(input, workload)
      changed[name] = { workload: view, pods: podsView(input, { workload: name, isAll: false }) }
      seen.set(name, { workload, pods, watchedUntilMs: nowMs + (view?.watchMs ?? Number.POSITIVE_INFINITY) })
      podCount += pods.length
      if (podCount < PORTION_PODS) continue
      yield changed
      changed = {}
      podCount = 0
    }
    nodes = present
    yield changed
  }

  const nodesOf = (input: ViewInput): readonly NodeView[] | null => {
    const views = nodesView(input)
    const text = textOf(views)
    if (text === nodesText) return null
    nodesText = text
    return views
  }

  return function* look(input) {
    const isBound = caller.namespace !== null
    const known = new Set(namesIn(input.state, caller))
    const removed = [...seen.keys()].filter(name => !known.has(name))
    for (const name of removed) seen.delete(name)
    let rest = {
      isWhole,
      status: isBound ? null : statusView(input),
      nodes: isBound ? null : nodesOf(input),
      removed,
    }
    isWhole = false
    for (const workloads of workloadsOf(input)) {
      yield { ...rest, workloads }
      rest = { isWhole: false, status: null, nodes: null, removed: [] }
    }
  }
}

const namesIn = ({ workloads, podsByWorkload }: State, caller: Caller): readonly string[] =>
  [...new Set([...workloads.keys(), ...podsByWorkload.keys()])].filter(name => isOwn(name, caller))

const isSame = <Row>(before: readonly Row[], now: readonly Row[]): boolean =>
  before.length === now.length && before.every((row, at) => row === now[at])
