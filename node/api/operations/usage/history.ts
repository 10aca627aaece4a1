/**
 * The usage history of nodes, workloads and sites. Each node records its own share (`node/stats/history/`), so the
 * history of a workload or site is a scatter-gather over all nodes: any of them may have had a pod, or served a request.
 */
import { type Node, namespaceOf, olderMembers, sitesOf } from '../../../../scheduler/index.ts'
import { invalid, messageOf, notFound } from '../../../diagnostics/errors.ts'
import {
  type HistoryQuery,
  MACHINE_KEY,
  MINUTE_MS,
  SERIES_PER_QUERY_MAX,
  siteKey,
  siteName,
  workloadKey,
} from '../../../peers/history-message.ts'
import { isOwn, ownName } from '../../requests/access.ts'
import { requireNode } from '../../requests/names.ts'
import { type Call, CLUSTER_VIEWER, type OperationDeps, operation, VIEWER } from '../operation.ts'
import { type Columns, MergedHistory } from './merge.ts'

const TIMEOUT_MS = 4_000
const CONCURRENCY = 64
/** The protocol of the first version that records a history. */
const HISTORY_PROTOCOL = 5
/** A minute is offered this long after its end, when all nodes have taken its sample. */
const SETTLE_MS = 3_000

type Subject = { readonly kind: 'node' | 'workload' | 'site'; readonly name: string }
type Selected = Subject & { readonly key: string; readonly isServed: boolean }

export type History = {
  /** The start of the first minute. */
  readonly startMs: number
  readonly series: readonly (Subject & Columns)[]
  /** The nodes whose share is not included. `node` is null if the caller may not list nodes. */
  readonly missing: readonly { readonly node: string | null; readonly reason: string }[]
}

type Selection = {
  readonly workloads: readonly string[]
  readonly sites: readonly string[]
  readonly minutes: number
}

/** Adds a node's share to `merged`. Returns why it could not, or null. */
const fetchShare = async (
  { node: self, history, peers, clock }: OperationDeps,
  { signal }: Call,
  node: Node,
  query: HistoryQuery,
  merged: MergedHistory,
): Promise<string | null> => {
  const timeout = new AbortController()
  const cancel = clock.after(TIMEOUT_MS, () => timeout.abort())
  try {
    const all =
      node.id === self.id
        ? history(query)
        : await peers.history(node, query, AbortSignal.any([signal, timeout.signal]))
    for (const series of all) if (query.keys.includes(series.key)) merged.add(series)
    return null
  } catch (thrown) {
    return timeout.signal.aborted ? `no response within ${TIMEOUT_MS / 1_000} s` : messageOf(thrown)
  } finally {
    cancel()
  }
}

const gather = async (
  deps: OperationDeps,
  call: Call,
  nodes: readonly Node[],
  selected: readonly Selected[],
  minutes: number,
): Promise<History> => {
  const firstMinute = Math.max(0, Math.floor((deps.clock.wallMs() - SETTLE_MS) / MINUTE_MS) - minutes)
  const query = { keys: [...new Set([MACHINE_KEY, ...selected.map(({ key }) => key)])], firstMinute, minutes }
  const older = new Set(olderMembers(deps.gateway.state(), HISTORY_PROTOCOL).map(({ id }) => id))
  const merged = new MergedHistory(minutes)
  const reasons = new Map<Node, string | null>()
  const waiting = [...nodes]
  const work = async (): Promise<void> => {
    for (let node = waiting.pop(); node !== undefined && !call.signal.aborted; node = waiting.pop()) {
      if (node.state !== 'alive' && node.id !== deps.node.id) reasons.set(node, 'it is dead')
      else if (older.has(node.id)) reasons.set(node, 'its version records no history')
      else reasons.set(node, await fetchShare(deps, call, node, query, merged))
    }
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, work))
  return {
    startMs: firstMinute * MINUTE_MS,
    series: selected.map(({ kind, name, key, isServed }) => ({
      kind,
      name,
      ...merged.columnsOf(key, { isServed }),
    })),
    missing: nodes.flatMap((node): History['missing'] => {
      const reason = reasons.get(node) ?? null
      if (reason === null) return []
      // A transport error names the node and its address.
      return [
        call.caller.namespace === null
          ? { node: node.name, reason }
          : { node: null, reason: 'it is unavailable' },
      ]
    }),
  }
}

/** Throws E_INVALID, E_FORBIDDEN or E_NOT_FOUND. */
const select = (
  { gateway }: OperationDeps,
  { caller }: Call,
  { workloads, sites }: Selection,
): readonly Selected[] => {
  const count = workloads.length + sites.length
  if (count === 0 || count > SERIES_PER_QUERY_MAX)
    throw invalid({
      message: `a history requires 1 to ${SERIES_PER_QUERY_MAX} workloads or sites, got ${count}`,
      try: '?workload=web or ?site=shop.example.com/',
    })
  const state = gateway.state()
  const ownSites = sitesOf(state).filter(site => isOwn(site.service, caller))
  const selectWorkload = (text: string): Selected => {
    const name = ownName(text, caller)
    if (!state.workloads.has(name))
      throw notFound({ message: `there is no workload "${name}"`, try: 'tutti workloads' })
    return {
      kind: 'workload',
      name,
      key: workloadKey(name),
      isServed: ownSites.some(({ service }) => service === name),
    }
  }
  const selectSite = (text: string): Selected => {
    const name = text.includes('/') ? text : `${text}/`
    const named = ownSites.filter(each => siteName(each) === name)
    const site = named.find(({ isForeign }) => !isForeign) ?? named[0]
    if (site === undefined) throw notFound({ message: `there is no site "${name}"`, try: 'tutti sites' })
    return { kind: 'site', name, key: siteKey(namespaceOf(site.service), site), isServed: true }
  }
  return [...workloads.map(selectWorkload), ...sites.map(selectSite)]
}

export const historyOperations = (deps: OperationDeps) => ({
  /** Returns the history of workloads and sites that the caller may see, summed over all nodes. */
  read: operation('read the usage history', VIEWER, (call, selection: Selection) => {
    const nodes = [...deps.gateway.state().nodes.values()].filter(({ state }) => state !== 'left')
    return gather(deps, call, nodes, select(deps, call, selection), selection.minutes)
  }),
  readNode: operation(
    'read the usage history of nodes',
    CLUSTER_VIEWER,
    (call, { name, minutes }: { readonly name: string; readonly minutes: number }) => {
      const node = requireNode(deps.gateway.state(), name)
      return gather(
        deps,
        call,
        [node],
        [{ kind: 'node', name: node.name, key: MACHINE_KEY, isServed: true }],
        minutes,
      )
    },
  ),
})
