/**
 * The cluster autoscaler, a pure controller that the leader polls for its next step. It requests machines when pods fit
 * on no node (`demand.ts`), and drains and removes nodes that have been idle for a while (`idle.ts`). It knows no cloud
 * API: a hook of the operator, a webhook or a command, creates and deletes the machines. Each request is written to the
 * Raft log before the hook is called, so a new leader continues where the previous one stopped.
 */

import { formatCount } from '../events/machine-phrases.ts'
import type { Resources } from '../model/container.ts'
import type { MachineRequest, Machines } from '../model/machines.ts'
import type { Labels } from '../model/meta.ts'
import type { Node, NodeId } from '../model/node.ts'
import { isSame } from '../primitives/canonical.ts'
import {
  COOL_DOWN_MS_DEFAULT,
  IDLE_MS_DEFAULT,
  START_MS_DEFAULT,
  truncate,
} from '../rules/nodes/machine-settings.ts'
import type { State } from '../state/state.ts'
import { podsOfNode } from '../state/tables.ts'
import { type Demand, findDemand, isElastic } from './demand.ts'
import { idleNodes } from './idle.ts'
import { added, changed, expectedOf, isOpen, nextRequestMs, pauseMs, settled } from './requests.ts'

/** The JSON payload of a call to the operator's hook. */
export type HookCall = {
  /** Idempotency key: a retried call has the same id. */
  readonly id: string
  readonly action: 'add' | 'remove'
  readonly count: number
  readonly reason: string
  readonly region?: string
  /** Only for `add`: what the pending pods request, and the assumed capacity of a machine. */
  readonly needs?: Demand['needs']
  readonly machine?: Resources
  /** Only for `remove`: the node whose machine should be deleted. */
  readonly node?: { readonly name: string; readonly address: string; readonly labels: Labels }
}

/** The actions of one step. The caller must commit `requests` first, so that no leader repeats the step. */
export type MachineStep = {
  readonly requests?: readonly MachineRequest[]
  readonly call?: HookCall
  readonly drain?: NodeId
  readonly activate?: NodeId
  readonly leave?: NodeId
  /** Transfer leadership to this node, because the leader's own machine is idle. */
  readonly transferTo?: NodeId
}

export type MachineMoment = {
  readonly nowMs: number
  /** The id of the leader, which runs the autoscaler. */
  readonly self: NodeId
  readonly voters: readonly string[]
  /** A fresh id, used if this step creates a request. */
  readonly id: string
}

type IdleMoment = MachineMoment & {
  /** Scale-down is allowed: no pod needs a machine, and no other request is in progress. */
  readonly mayGo: boolean
  /** More nodes are alive than the minimum. */
  readonly isSpare: boolean
}

/**
 * Drain timeout: a node that still has pods after this time is made schedulable again. Batches get ten minutes to
 * finish.
 */
const DRAIN_MS_MAX = 1_200_000

/** The interval between scans for idle nodes. */
const SCAN_MS = 5_000

const isMember = ({ state }: Node): boolean => state !== 'left'

/** Only the time since which each node is idle is held in the leader's memory. A new leader restarts those timers. */
export class ClusterAutoscaler {
  #idleSinceMs: ReadonlyMap<NodeId, number> = new Map()
  #scannedAtMs = Number.NEGATIVE_INFINITY

  /** Returns the next step, or null if there is nothing to do. */
  next(state: State, moment: MachineMoment): MachineStep | null {
    const machines = state.cluster?.machines
    if (machines === undefined) return null
    const { settings, requests } = machines
    const { nowMs } = moment
    const expected = expectedOf(state, requests)
    const current = settled(requests, expected, { nowMs, settings })
    if (!isSame(current, requests)) return { requests: current }
    const coming = [...expected.values()]
    const comingCount = coming.reduce((sum, { count }) => sum + count, 0)
    const aliveCount = [...state.nodes.values()].filter(node => node.state === 'alive').length
    const countMax = settings.max - aliveCount - comingCount
    const demand = findDemand(state, coming, { nowMs, countMax })
    const removal = requests.find(request => request.action === 'remove' && isOpen(request))
    const removed = removal && removalStep(state, removal, { ...moment, machines, isNeeded: demand !== null })
    if (removed) return removed
    if (nowMs >= nextRequestMs(requests)) {
      if (demand !== null && countMax > 0) return add(state, requests, demand, moment)
      const missing = settings.min - [...state.nodes.values()].filter(isMember).length - comingCount
      if (missing > 0) {
        const reason = `the cluster has fewer than ${formatCount(settings.min)}`
        return add(state, requests, { count: missing, region: null, reason }, moment)
      }
    }
    const mayGo = demand === null && comingCount === 0 && removal === undefined
    return this.#scaleDown(state, machines, { ...moment, mayGo, isSpare: aliveCount > settings.min })
  }

  #scaleDown(
    state: State,
    { settings, requests }: Machines,
    { nowMs, self, voters, id, mayGo, isSpare }: IdleMoment,
  ): MachineStep | null {
    const { idleMs = IDLE_MS_DEFAULT, coolDownMs = COOL_DOWN_MS_DEFAULT } = settings
    if (Math.abs(nowMs - this.#scannedAtMs) < Math.min(SCAN_MS, idleMs)) return null
    this.#scannedAtMs = nowMs
    const idle = idleNodes(state, nowMs)
    this.#idleSinceMs = new Map(idle.map(node => [node, this.#idleSinceMs.get(node) ?? nowMs]))
    const lastMs = Math.max(0, ...requests.filter(({ action }) => action === 'add').map(({ atMs }) => atMs))
    if (!mayGo || nowMs - lastMs < coolDownMs) return null
    const due = idle.filter(
      node =>
        nowMs - this.#idleSinceMs.get(node)! >= idleMs &&
        (isSpare || state.nodes.get(node)!.state === 'dead'),
    )
    const votes = (node: NodeId): boolean => voters.includes(node)
    const node = due.find(one => !votes(one)) ?? due.find(one => one !== self && canSpare(state, voters))
    if (node === undefined) return due.includes(self) ? transferStep(state, voters) : null
    const { name, state: nodeState } = state.nodes.get(node)!
    const reason =
      nodeState === 'dead' ? `${name} is dead` : `${name} is not needed: its pods fit on other nodes`
    const request = { id, action: 'remove', count: 1, reason, atMs: nowMs, node } as const
    return { requests: added(requests, request), ...(nodeState === 'dead' ? {} : { drain: node }) }
  }
}

/** Whether a voter may be removed: a non-voter can replace it, or four other voters remain. */
const canSpare = ({ nodes }: State, voters: readonly string[]): boolean => {
  const running = [...nodes.values()].filter(node => node.state === 'alive' && node.schedulable)
  return (
    running.some(({ id }) => !voters.includes(id)) ||
    running.filter(({ id }) => voters.includes(id)).length >= 5
  )
}

const transferStep = ({ nodes }: State, voters: readonly string[]): MachineStep | null => {
  const own = [...nodes.values()].find(
    node => voters.includes(node.id) && node.state === 'alive' && node.schedulable && !isElastic(node),
  )
  return own === undefined ? null : { transferTo: own.id }
}

type ScaleUp = Pick<Demand, 'count' | 'region' | 'reason'> & Partial<Demand>

const add = (
  state: State,
  requests: readonly MachineRequest[],
  { count, region, reason, needs, machine }: ScaleUp,
  { id, nowMs }: MachineMoment,
): MachineStep => {
  const place = region === null ? {} : { region }
  const common = { id, action: 'add', count, reason: truncate(reason), ...place } as const
  const request = { ...common, atMs: nowMs, calledAtMs: nowMs, afterIndex: state.index }
  return {
    requests: added(requests, request),
    call: { ...common, ...(needs && { needs }), ...(machine && { machine }) },
  }
}

type Removal = MachineMoment & { readonly machines: Machines; readonly isNeeded: boolean }

/**
 * Advances a removal: wait for the drain, call the hook, then remove the node once it is down. Returns null while the
 * removal has to wait.
 */
const removalStep = (
  state: State,
  request: MachineRequest,
  { machines: { settings, requests }, isNeeded, nowMs, voters }: Removal,
): MachineStep | null => {
  const { id, node: nodeId, calledAtMs, answeredAtMs, failures = 0, problem } = request
  const node = state.nodes.get(nodeId!)
  const end = (): MachineStep => ({ requests: changed(requests, id, { endedAtMs: nowMs }) })
  if (node === undefined || node.state === 'left') return end()
  const isGone = node.state === 'dead' || node.stopped !== undefined
  if (calledAtMs === undefined) {
    // An operator has made the node schedulable again, or the drain was never committed.
    if (node.schedulable && !isGone) return end()
    const isLate = nowMs - request.atMs > DRAIN_MS_MAX
    if (!isGone && (isNeeded || isLate)) return { activate: node.id }
    if (
      podsOfNode(state, node.id).length > 0 ||
      (voters.includes(node.id) && !canSpareDrained(state, voters))
    )
      return null
    return call(requests, request, node, nowMs)
  }
  if (problem !== undefined)
    return nowMs - calledAtMs < pauseMs(failures) ? null : call(requests, request, node, nowMs)
  const { startMs = START_MS_DEFAULT } = settings
  const isLate = nowMs - calledAtMs >= startMs
  if (isGone) return answeredAtMs !== undefined || isLate ? { leave: node.id } : null
  if (!isLate) return null
  const facts = { failures: failures + 1, problem: `${node.name} is still running` }
  return { requests: changed(requests, id, facts) }
}

/**
 * Whether a drained voter may be removed while it still votes: four other voters remain. Otherwise the removal waits
 * until another node has replaced the voter.
 */
const canSpareDrained = ({ nodes }: State, voters: readonly string[]): boolean =>
  [...nodes.values()].filter(node => voters.includes(node.id) && node.state === 'alive' && node.schedulable)
    .length >= 4

const call = (
  requests: readonly MachineRequest[],
  { id, reason }: MachineRequest,
  { name, address, labels }: Node,
  nowMs: number,
): MachineStep => ({
  requests: requests.map(request => {
    if (request.id !== id) return request
    const { problem: _problem, answeredAtMs: _answered, ...rest } = request
    return { ...rest, calledAtMs: nowMs }
  }),
  call: { id, action: 'remove', count: 1, reason, node: { name, address, labels } },
})
