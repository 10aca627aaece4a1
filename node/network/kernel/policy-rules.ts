/**
 * Compiles the ingress and egress network policies of this node's pods to nftables chains. The rules contain only
 * integers and constants, so nothing can be injected. Pure.
 */
import { isIPv4 } from 'node:net'
import { type Allowed, addressOfNumber, type PodPolicy } from '../../../scheduler/index.ts'
import { chainName } from './names.ts'

export type PolicyRules = {
  /** The rules of each chain, one per line. Pods with the same policies share a chain. */
  readonly chains: ReadonlyMap<string, string>
  /** Verdict maps by pod address: `guarded` for ingress, and `leaving` for egress. */
  readonly guarded: ReadonlyMap<string, string>
  readonly leaving: ReadonlyMap<string, string>
}

type PeerField = 'saddr' | 'daddr'

export const policyRulesOf = (policies: readonly PodPolicy[]): PolicyRules => {
  const chains = new Map<string, string>()
  const buildElements = (direction: 'from' | 'to', field: PeerField): ReadonlyMap<string, string> => {
    const elements = new Map<string, string>()
    /** Chain names by allow list. Pods with the same policies share one list object, so it is formatted only once. */
    const names = new Map<readonly Allowed[], string>()
    for (const { address, [direction]: allowed } of policies) {
      if (allowed === null || address === null || !isIPv4(address)) continue
      if (!names.has(allowed)) {
        const text = [...allowed.flatMap(one => formatRules(field, one)), REJECT].join('\n')
        const name = chainName('policy', text)
        names.set(allowed, name)
        chains.set(name, text)
      }
      elements.set(address, `jump ${names.get(allowed)}`)
    }
    return elements
  }
  return { guarded: buildElements('from', 'saddr'), leaving: buildElements('to', 'daddr'), chains }
}

/** Rejects instead of dropping, so that the client fails at once. */
const REJECT = 'reject with icmp type admin-prohibited'

const formatRules = (field: PeerField, { peers, ports }: Allowed): readonly string[] => {
  if (peers?.length === 0) return []
  const match = peers === null ? '' : `ip ${field} ${formatSet(peers, addressOfNumber)} `
  if (ports === null) return [`${match}return`]
  return (['tcp', 'udp'] as const)
    .filter(protocol => ports[protocol].length > 0)
    .map(protocol => `${match}${protocol} dport ${formatSet(ports[protocol], String)} return`)
}

const formatSet = (intervals: NonNullable<Allowed['peers']>, format: (number: number) => string): string => {
  const elements = intervals.map(({ first, last }) =>
    first === last ? format(first) : `${format(first)}-${format(last)}`,
  )
  return `{ ${elements.join(', ')} }`
}
