/**
 * Checks services. Node numbers, service IPs and node ports are unique. Services route only to ready pods on live
 * nodes, and a workload that is in use is not scaled to zero.
 */
import { isReady, type State, servicesOf } from '../../../../scheduler/index.ts'
import type { Check } from '../checker.ts'

export const services: Check = fail => {
  let isUsed = false
  /** The log index and time of each workload's last use. */
  const uses = new Map<string, { readonly index: number; readonly atMs: number }>()
  return {
    name: 'services',
    begin({ features }) {
      isUsed = features.hasServices
    },
    committed({ entry, request, outcome, state }) {
      if (!isUsed || request === null || outcome?.ok !== true) return
      const { command } = request
      if (command.type === 'workload/Use') uses.set(command.name, { index: entry.index, atMs: command.atMs })
      if (command.type === 'plan/Apply')
        for (const change of command.plan.changes) {
          const use = change.type === 'sleep' ? uses.get(change.workload) : undefined
          if (change.type !== 'sleep' || use === undefined || use.index <= command.plan.basedOnIndex) continue
          if (use.atMs > change.usedAtMs)
            fail(`entry ${entry.index} puts ${change.workload} to sleep, which entry ${use.index} uses`)
        }
      const problem = findDuplicate(state) ?? findUnreadyBackend(state)
      if (problem !== null) fail(`after entry ${entry.index}, ${problem}`)
    },
  }
}

const findDuplicate = (state: State): string | null => {
  const owners = new Map<string, string>()
  const own = (what: string, owner: string): string | null => {
    const other = owners.get(what)
    owners.set(what, owner)
    return other === undefined ? null : `${other} and ${owner} both have ${what}`
  }
  const problems: (string | null)[] = []
  for (const { name, number, state: standing } of state.nodes.values())
    if (number !== undefined && standing !== 'left') problems.push(own(`number ${number}`, name))
  for (const { name, address, ports } of servicesOf(state)) {
    if (address !== null) problems.push(own(address, name))
    for (const { nodePort, protocol } of ports)
      if (nodePort !== null) problems.push(own(`port ${nodePort}/${protocol}`, name))
  }
  return problems.find(problem => problem !== null) ?? null
}

const findUnreadyBackend = (state: State): string | null => {
  for (const { name, members } of servicesOf(state))
    for (const { pod: id } of members) {
      const pod = state.pods.get(id)
      if (pod === undefined || !isReady(pod) || state.nodes.get(pod.node)?.state !== 'alive')
        return `service ${name} routes to pod ${id}, which is not ready`
    }
  return null
}
