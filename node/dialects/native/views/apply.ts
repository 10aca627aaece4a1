/** Formats the result message of an apply or its dry run. */

import {
  guessAttribute,
  isSame,
  type PlanChange,
  reviewSiteLabels,
  type State,
  slotKey,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { countReplaced, type PlannedApply } from '../../../api/operations/dry-run.ts'
import { unenforcedWarning } from '../../../api/operations/networks/unenforced.ts'
import { formatSiteWarnings } from '../../../api/operations/services/site-admission.ts'
import type { Applied } from '../../../api/operations/workloads.ts'
import { nameOfNode } from '../../../api/requests/names.ts'
import type { WriteResult } from '../schema/api.ts'

const LINES_MAX = 50

/** Lists the fields that differ between two specs. */
type ChangesOf = (before: WorkloadSpec, after: WorkloadSpec) => readonly string[]

/** `state` is the state after the change. */
export const formatApplied = (
  { changed, name, before, spec, notes }: Applied,
  state: State,
  changesOf: ChangesOf,
): string => {
  if (!changed) return `${name}: no changes`
  const replaced = countReplaced(state, name)
  const verb = before === null ? 'created' : before.stopped ? 'started' : 'changed'
  return [
    `${name} ${verb}: ${formatCount(spec)}`,
    ...(before === null ? [] : changesOf(before.spec, spec)),
    ...(isSame(before?.spec.service, spec.service) ? [] : openPortsOf(state, name)),
    ...(replaced > 0 ? [formatRollout(replaced, spec)] : []),
    ...findTypos(spec, state),
    ...(spec.allowFrom === undefined ? [] : unenforcedWarning(state)),
    ...notes,
  ].join('\n')
}

/** Returns the planned placement, so that a client can pin a workload to a node even if it may not list nodes. */
export const plannedPlacement = ({
  spec,
  after,
  plan,
}: PlannedApply): NonNullable<WriteResult['placement']> => {
  const engines = [...after.nodes.values()].filter(
    ({ state, runtime }) => state !== 'left' && runtime !== 'process',
  )
  const starts = (plan?.changes ?? []).flatMap(change =>
    change.type === 'start' && change.pod.workload === spec.name ? [nameOfNode(after, change.pod.node)] : [],
  )
  return {
    nodes: [...new Set(starts)],
    hasPodAddresses: engines.length > 0 && engines.every(({ network }) => network?.pods === 'addresses'),
  }
}

export const formatPlanned = (
  { changed, spec, before, after, plan }: PlannedApply,
  changesOf: ChangesOf,
): string => {
  const { name } = spec
  if (!changed) return `${name}: no changes`
  const replaced = countReplaced(after, name)
  const lines = [
    ...(before === null ? [] : changesOf(before.spec, spec)),
    ...findTypos(spec, after),
    ...formatSiteWarnings(reviewSiteLabels(spec)),
    ...(replaced === 0 ? [] : [`${formatRollout(replaced, spec)}; first:`]),
    ...(plan?.changes ?? []).flatMap(change => formatChange(after, change, name)),
  ]
  const shown =
    lines.length > LINES_MAX ? [...lines.slice(0, LINES_MAX), `and ${lines.length - LINES_MAX} more`] : lines
  return [`${name} would be ${before === null ? 'created' : 'changed'}`, ...shown].join('\n')
}

/** Lists the workload's node ports, including those that were just allocated automatically. */
const openPortsOf = (state: State, name: string): readonly string[] => {
  const { spec, assigned } = state.workloads.get(name) ?? {}
  const ports = (spec?.service?.ports ?? []).flatMap(port => {
    const number = port.nodePort ?? assigned?.nodePorts?.[port.name]
    return number === undefined ? [] : [`${number}${port.protocol === 'udp' ? '/udp' : ''}`]
  })
  return ports.length === 0 ? [] : [`open on every node: ${ports.join(', ')}`]
}

const formatCount = ({ kind, count, schedule, parameters }: WorkloadSpec): string => {
  if (kind === 'global') return 'one pod on each matching node'
  const pods = `${count} ${count === 1 ? 'pod' : 'pods'}`
  return schedule || parameters ? `${pods} in each run` : `${pods} wanted`
}

const formatRollout = (count: number, { update }: WorkloadSpec): string => {
  const { parallelism, parallelismPercent, order, canary, blueGreen } = update
  const pods = count === 1 ? '1 pod is' : `${count} pods are`
  if (blueGreen) return `${pods} replaced when the new ones beside them are promoted`
  const pace = parallelismPercent === undefined ? String(parallelism) : `${parallelismPercent}%`
  const first = canary === undefined ? '' : `; after ${canary}, the update waits to be promoted`
  return `${pods} replaced, ${pace} at a time (${order})${first}`
}

/** Warns about constraints on labels that no node has. They are valid, but probably misspelt. */
const findTypos = ({ place }: WorkloadSpec, state: State): readonly string[] =>
  place.constraints.flatMap(({ attribute }, at) => {
    const guess = guessAttribute(attribute, state.nodes.values())
    return guess === null
      ? []
      : [`place.constraints[${at}]: no node has a label ${attribute} — did you mean ${guess}?`]
  })

const formatChange = (state: State, change: PlanChange, name: string): readonly string[] => {
  switch (change.type) {
    case 'start': {
      const { workload, slot, node } = change.pod
      return workload === name ? [`start ${slotKey(workload, slot)} on ${nameOfNode(state, node)}`] : []
    }
    case 'stop':
    case 'lose': {
      const pod = state.pods.get(change.pod)
      return pod?.workload === name
        ? [`stop ${slotKey(name, pod.slot)} on ${nameOfNode(state, pod.node)}: ${change.reason}`]
        : []
    }
    case 'sleep':
      return change.workload === name ? [`${name} would scale to zero, because it is idle`] : []
    // The pod changes that result from these are separate entries of the same plan.
    case 'rollout':
    case 'batch':
    case 'run':
    case 'move':
      return []
    case 'pend':
      return change.workload === name
        ? change.slots.map(({ slot, reason }) => `${slotKey(name, slot)} would wait: ${reason}`)
        : []
  }
}
