/**
 * Determines which host ports were already in use when a container started. The node reports them, and the leader then
 * picks another port or node. Pure.
 */
import type { PodPort } from '../../../scheduler/index.ts'
import type { Failure } from '../../diagnostics/errors.ts'

/**
 * The number of port conflicts after which the leader is informed. A container that has just exited may hold its port a
 * moment longer.
 */
export const CONFLICTS_MIN = 2

/**
 * Returns the conflicting port, such as `8094/tcp`, and any other ports that the failure lists as taken
 * (`node/runtime/ports-in-use.ts`). If the E_PORT_IN_USE failure names no port, returns all ports of the pod.
 */
export const blockedPortsOf = ({ facts }: Failure, ports: readonly PodPort[]): readonly string[] => {
  const named = ports.filter(({ host }) => host === facts.port)
  const own = (named.length > 0 ? named : ports).map(({ host, protocol }) => `${host}/${protocol}`)
  const others = typeof facts.taken === 'string' && facts.taken !== '' ? facts.taken.split(' ') : []
  return [...new Set([...own, ...others])]
}
