/**
 * Manages IP forwarding. If forwarding was off before Tutti enabled it, the machine must not route unrelated traffic,
 * and forwarding is disabled again when the node leaves.
 */
import { BRIDGES, forwardChain } from './iptables-text.ts'
import { ROUTE_PROTOCOL } from './names.ts'
import { linkNames, readSysctl, writeSysctl } from './proc.ts'
import { type RunProgram, succeeds } from './programs.ts'

const FORWARDING = 'net/ipv4/ip_forward'

/**
 * Whether IP forwarding is on only for Tutti's sake. Later runs of the daemon recognise that by the rules that drop
 * unrelated traffic.
 */
export const isNewRouter = async (run: RunProgram): Promise<boolean> => {
  if (readSysctl(FORWARDING) === '0') return true
  return (
    (await succeeds(run('nft', ['list', 'chain', 'ip', 'tutti', 'strangers']))) ||
    (await succeeds(run('iptables', ['-w', '-C', forwardChain.name, '-j', 'DROP'])))
  )
}

/** Must be called after the filter rules are loaded. Otherwise the machine would route external traffic. */
export const startRouting = (): boolean => writeSysctl(FORWARDING, '1')

/** Disables IP forwarding, unless a container engine or hypervisor has created a bridge that needs it. */
export const stopRouting = (): void => {
  const isNeeded = linkNames().some(link =>
    BRIDGES.some(name => (name.endsWith('+') ? link.startsWith(name.slice(0, -1)) : link === name)),
  )
  if (!isNeeded) writeSysctl(FORWARDING, '0')
}

type Rule = { readonly priority: number; readonly protocol?: string }

/** Returns the priorities of Tutti's routing rules on this machine. */
export const readRules = async (run: RunProgram): Promise<readonly number[]> => {
  const rules = JSON.parse((await run('ip', ['-j', 'rule', 'show'])) || '[]') as readonly Rule[]
  return rules.filter(({ protocol }) => protocol === ROUTE_PROTOCOL).map(({ priority }) => priority)
}
