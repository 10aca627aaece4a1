/** Which host ports a container met in use. The leader, told of them, finds another port or another node. Pure. */
import type { PodPort } from '../../../scheduler/index.ts'
import type { Failure } from '../../diagnostics/errors.ts'

/** What has just ended may hold a port for a moment longer: the leader is told from this refusal on. */
export const REFUSALS_TOLD = 2

/**
 * `8094/tcp`, and whatever else the failure says is taken (`node/runtime/ports-in-use.ts`). Of an E_PORT_IN_USE that doesn't say which one it is: all of
 * the pod.
 */
export const blockedPortsOf = ({ facts }: Failure, ports: readonly PodPort[]): readonly string[] => {
  const named = ports.filter(({ host }) => host === facts.port)
  const own = (named.length > 0 ? named : ports).map(({ host, protocol }) => `${host}/${protocol}`)
  const others = typeof facts.taken === 'string' && facts.taken !== '' ? facts.taken.split(' ') : []
  return [...new Set([...own, ...others])]
}
