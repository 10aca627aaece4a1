/** Scale-down: finds the autoscaled nodes that can be removed, because their pods fit on other nodes. */

import type { Resources } from '../model/container.ts'
import { isEnded } from '../model/lifecycle.ts'
import type { Node, NodeId } from '../model/node.ts'
import { VOLUME_KIND } from '../objects/kinds.ts'
import { isNeededForStandby } from '../place/standby.ts'
import { findDrainBlocker } from '../plan/drain-check.ts'
import { compareText } from '../primitives/canonical.ts'
import { reservedOn, takesNewPods } from '../rules/nodes/capacity.ts'
import { add, NOTHING } from '../share/amount.ts'
import type { State } from '../state/state.ts'
import { podsOfNode } from '../state/tables.ts'
import { isElastic, isEmpty, withoutSpareWork } from './demand.ts'

/**
 * Limits the drain simulations per call, because each takes about as long as a scheduling pass. The least loaded nodes
 * are simulated first.
 */
const CHECKS_MAX = 2

/** Returns the removable nodes, best first: dead and empty nodes, then the least loaded. */
export const idleNodes = (state: State, nowMs: number): readonly NodeId[] => {
  const storing = nodesWithVolumes(state)
  const elastic = [...state.nodes.values()].filter(
    node =>
      isElastic(node) &&
      (node.state === 'dead' || (node.state === 'alive' && node.schedulable && node.stopped === undefined)) &&
      !storing.has(node.id),
  )
  if (elastic.length === 0) return []
  const free = withoutSpareWork(state)
  const load = new Map(elastic.map(node => [node, loadOf(free, node)]))
  const mayFit = buildPrecheck(free)
  let checks = 0
  return elastic
    .toSorted((a, b) => load.get(a)! - load.get(b)! || compareText(a.id, b.id))
    .filter(node => {
      const { id } = node
      if (node.state === 'dead') return podsOfNode(state, id).length === 0
      if (isNeededForStandby(free, node)) return false
      if (isEmpty(free, id)) return true
      return mayFit(node) && checks++ < CHECKS_MAX && findDrainBlocker(free, id, nowMs) === null
    })
    .map(({ id }) => id)
}

/** Includes the nodes that store or receive a copy, set-aside files or backups of a volume. */
const nodesWithVolumes = (state: State): ReadonlySet<NodeId> =>
  new Set(
    VOLUME_KIND.list(state).flatMap(({ spec: { node, shared }, status }) => [
      ...(node === null || shared ? [] : [node]),
      ...(status?.move === undefined ? [] : [status.move.to]),
      ...[status?.standbys, status?.setAside, status?.backup?.repositories].flatMap((holders = []) =>
        holders.flatMap(one => one.node ?? []),
      ),
    ]),
  )

/**
 * Builds a cheap precheck: do the other nodes have, in total, as much free capacity as a node's pods request? It avoids
 * most drain simulations in a full cluster.
 */
const buildPrecheck = (state: State): ((node: Node) => boolean) => {
  const reservedBy = (node: Node): Resources => reservedOn(state, node, pod => isEnded(pod.state))
  const freeOf = (node: Node): Resources => {
    const { cpuMillis, memoryBytes } = reservedBy(node)
    return {
      cpuMillis: Math.max(0, node.capacity.cpuMillis - cpuMillis),
      memoryBytes: Math.max(0, node.capacity.memoryBytes - memoryBytes),
    }
  }
  const total = { ...NOTHING }
  for (const node of state.nodes.values()) if (takesNewPods(node)) add(total, freeOf(node))
  return node => {
    const [reserved, free] = [reservedBy(node), takesNewPods(node) ? freeOf(node) : NOTHING]
    return (
      reserved.cpuMillis <= total.cpuMillis - free.cpuMillis &&
      reserved.memoryBytes <= total.memoryBytes - free.memoryBytes
    )
  }
}

/** The load of a node: the requested fraction of its CPU plus the requested fraction of its memory. */
const loadOf = (state: State, { id, capacity }: Node): number =>
  podsOfNode(state, id)
    .filter(pod => !isEnded(pod.state))
    .reduce(
      (sum, { resources }) =>
        sum + resources.cpuMillis / capacity.cpuMillis + resources.memoryBytes / capacity.memoryBytes,
      0,
    )
