/**
 * Closes running pods whose policy nftables has not taken. Routing rules do that, because they work when nftables does not. The node itself
 * still reaches such a pod, as under any policy, so its health checks pass.
 */
import { messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import { ROUTE_PROTOCOL } from './names.ts'
import { batchOf } from './pod-lines.ts'
import type { RunProgram } from './programs.ts'
import { readRules } from './router.ts'
import { FIRST_RULE } from './tunnel-lines.ts'

export type Quarantine = {
  /** Closes these IPv4 addresses, and opens all others. Never throws. One call at a time. */
  update(addresses: ReadonlySet<string>): Promise<void>
}

/** Priorities before those of the tunnels, whose rules would route marked packets past the prohibition. */
const [FROM_NODE, PROHIBIT] = [FIRST_RULE - 2, FIRST_RULE - 1]

const ruleLines = (verb: 'add' | 'del', address: string): readonly string[] =>
  [
    `pref ${FROM_NODE} iif lo to ${address} lookup main`,
    `pref ${PROHIBIT} to ${address} prohibit`,
    `pref ${PROHIBIT} from ${address} prohibit`,
  ].map(rule => `rule ${verb} ${rule} protocol ${ROUTE_PROTOCOL}`)

export const createQuarantine = (run: RunProgram, log: Log): Quarantine => {
  /** Null: unknown, because a former run of the program or a failed call may have left rules. */
  let closed: ReadonlySet<string> | null = null

  const buildLines = async (addresses: ReadonlySet<string>): Promise<readonly string[]> => {
    const removals =
      closed === null
        ? (await readRules(run))
            .filter(priority => priority === FROM_NODE || priority === PROHIBIT)
            .map(priority => `rule del pref ${priority} protocol ${ROUTE_PROTOCOL}`)
        : [...closed.difference(addresses)].flatMap(address => ruleLines('del', address))
    const added = closed === null ? addresses : addresses.difference(closed)
    return [...removals, ...[...added].flatMap(address => ruleLines('add', address))]
  }

  return {
    async update(addresses) {
      try {
        const lines = await buildLines(addresses)
        if (lines.length > 0) await run('ip', ['-force', '-batch', '-'], batchOf(lines))
        if (lines.length > 0 && addresses.size > 0)
          log.warn('pods are closed until their network policy is installed', {
            addresses: [...addresses].join(' '),
          })
        closed = addresses
      } catch (thrown) {
        closed = null
        log.error('routing rules that close pods are not up to date', { error: messageOf(thrown) })
      }
    },
  }
}
