/**
 * Fails closed: blocks the traffic of running pods whose network policy could not be loaded into nftables. It uses
 * routing rules, which work even when nftables does not. As under any policy, the node itself can still reach such a
 * pod, so the pod's health checks pass.
 */
import { messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import { ROUTE_PROTOCOL } from './names.ts'
import { batchOf } from './pod-lines.ts'
import type { RunProgram } from './programs.ts'
import { readRules } from './router.ts'
import { FIRST_RULE } from './tunnel-lines.ts'

export type Quarantine = {
  /** Blocks these IPv4 addresses, and unblocks all others. Never throws. Calls must not overlap. */
  update(addresses: ReadonlySet<string>): Promise<void>
}

/**
 * These priorities precede the tunnel's routing rules, which would otherwise route marked packets past the `prohibit`
 * rule.
 */
const [FROM_NODE, PROHIBIT] = [FIRST_RULE - 2, FIRST_RULE - 1]

const ruleLines = (verb: 'add' | 'del', address: string): readonly string[] =>
  [
    `pref ${FROM_NODE} iif lo to ${address} lookup main`,
    `pref ${PROHIBIT} to ${address} prohibit`,
    `pref ${PROHIBIT} from ${address} prohibit`,
  ].map(rule => `rule ${verb} ${rule} protocol ${ROUTE_PROTOCOL}`)

export const createQuarantine = (run: RunProgram, log: Log): Quarantine => {
  /**
   * The blocked addresses. Null if unknown, because a previous run of the daemon or a failed call may have left rules
   * behind.
   */
  let blocked: ReadonlySet<string> | null = null

  const buildLines = async (addresses: ReadonlySet<string>): Promise<readonly string[]> => {
    const removals =
      blocked === null
        ? (await readRules(run))
            .filter(priority => priority === FROM_NODE || priority === PROHIBIT)
            .map(priority => `rule del pref ${priority} protocol ${ROUTE_PROTOCOL}`)
        : [...blocked.difference(addresses)].flatMap(address => ruleLines('del', address))
    const added = blocked === null ? addresses : addresses.difference(blocked)
    return [...removals, ...[...added].flatMap(address => ruleLines('add', address))]
  }

  return {
    async update(addresses) {
      try {
        const lines = await buildLines(addresses)
        if (lines.length > 0) await run('ip', ['-force', '-batch', '-'], batchOf(lines))
        if (lines.length > 0 && addresses.size > 0)
          log.warn('pods are quarantined until their network policy is installed', {
            addresses: [...addresses].join(' '),
          })
        blocked = addresses
      } catch (thrown) {
        blocked = null
        log.error('failed to update the routing rules that quarantine pods', { error: messageOf(thrown) })
      }
    },
  }
}
