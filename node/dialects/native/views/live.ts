/**
 * Computes incremental updates for one client of the live view. State records are immutable, so most are compared by
 * reference.
 */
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
import type { NodeView } from '../schema/api.ts'
import type { LiveUpdate, LiveWorkload } from '../schema/live.ts'
import { nodesView, statusView } from './cluster.ts'
import { overdueAtMs } from './overdue.ts'
import { podsView, workloadView } from './workloads.ts'

type Seen = {
  readonly workload: Workload | undefined
  readonly pods: readonly Pod[]
  /** When the views change without a new log entry: an update's `minReady` period ends, or a pod becomes overdue. */
  readonly validUntilMs: number
}

/** The number of pods per chunk. One chunk takes a few milliseconds to build. */
const CHUNK_PODS = 250

/** Fields that change with time alone, and so do not count as changes. */
const TIMES: ReadonlySet<string> = new Set(['ageMs', 'watchMs', 'probationMs', 'podsKeptMs'])

const fingerprint = (views: readonly NodeView[]): string =>
  JSON.stringify(views, (key, value: unknown) => (TIMES.has(key) ? undefined : value))

/**
 * The returned function yields the changes since its previous call, and everything on its first call. It yields in
 * chunks, so that the caller can release the event loop between them.
 */
export const createLiveView = (caller: Caller): ((input: ViewInput) => Iterable<LiveUpdate>) => {
  const seen = new Map<string, Seen>()
  let nodes: ReadonlyMap<NodeId, Node> = new Map()
  let nodesText = ''
  let isWhole = true

  function* changedWorkloads(input: ViewInput): Iterable<Record<string, LiveWorkload>> {
    const { state, nowMs } = input
    const current = new Map(state.nodes)
    let changed: Record<string, LiveWorkload> = {}
    let podCount = 0
    for (const name of namesIn(state, caller)) {
      const before = seen.get(name)
      const workload = state.workloads.get(name)
      const pods = podsOfWorkload(state, name)
      const isUnchanged =
        before !== undefined &&
        nowMs < before.validUntilMs &&
        before.workload === workload &&
        isSame(before.pods, pods) &&
        // A pod's view also depends on its node.
        pods.every(({ node }) => nodes.get(node) === current.get(node))
      if (isUnchanged) continue
      const view = workload === undefined ? null : workloadView(input, workload)
      changed[name] = { workload: view, pods: podsView(input, { workload: name, isAll: false }) }
      const validUntilMs = pods
        .map(pod => overdueAtMs(workload, pod))
        .filter(atMs => atMs > nowMs)
        .reduce((a, b) => Math.min(a, b), nowMs + (view?.watchMs ?? Number.POSITIVE_INFINITY))
      seen.set(name, { workload, pods, validUntilMs })
      podCount += pods.length
      if (podCount < CHUNK_PODS) continue
      yield changed
      changed = {}
      podCount = 0
    }
    nodes = current
    yield changed
  }

  const changedNodes = (input: ViewInput): readonly NodeView[] | null => {
    const views = nodesView(input)
    const text = fingerprint(views)
    if (text === nodesText) return null
    nodesText = text
    return views
  }

  return function* poll(input) {
    const isBound = caller.namespace !== null
    const known = new Set(namesIn(input.state, caller))
    const removed = [...seen.keys()].filter(name => !known.has(name))
    for (const name of removed) seen.delete(name)
    let rest = {
      isWhole,
      status: isBound ? null : statusView(input),
      nodes: isBound ? null : changedNodes(input),
      removed,
    }
    isWhole = false
    for (const workloads of changedWorkloads(input)) {
      yield { ...rest, workloads }
      rest = { isWhole: false, status: null, nodes: null, removed: [] }
    }
  }
}

const namesIn = ({ workloads, podsByWorkload }: State, caller: Caller): readonly string[] =>
  [...new Set([...workloads.keys(), ...podsByWorkload.keys()])].filter(name => isOwn(name, caller))

const isSame = <Row>(before: readonly Row[], now: readonly Row[]): boolean =>
  before.length === now.length && before.every((row, at) => row === now[at])
