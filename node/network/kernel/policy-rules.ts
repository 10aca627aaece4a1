/** Who may reach the pods of this node, and whom they may reach, as nftables chains. Their text is made of integers and constants. Pure. */
import { isIPv4 } from 'node:net'
import { type Allowed, addressOfNumber, type PodPolicy } from '../../../scheduler/index.ts'
import { chainName } from './names.ts'

export type PolicyRules = {
  /** Rules by chain, a line each. Pods with the same policies share one. */
  readonly chains: ReadonlyMap<string, string>
  /** By address of a pod: who may connect to it, and where it may connect to. */
  readonly guarded: ReadonlyMap<string, string>
  readonly leaving: ReadonlyMap<string, string>
}

type PeerField = 'saddr' | 'daddr'

export const policyRulesOf = (policies: readonly PodPolicy[]): PolicyRules => {
  const chains = new Map<string, string>()
  const buildElements = (direction: 'from' | 'to', field: PeerField): ReadonlyMap<string, string> => {
    const elements = new Map<string, string>()
    /** Pods with the same policies have the same list, which is formatted once. */
    const names = new Map<readonly Allowed[], string>()
    for (const { address, [direction]: allowed } of policies) {
      if (allowed === null || address === null || !isIPv4(address)) continue
      if (!names.has(allowed)) {
        const text = [...allowed.flatMap(one => formatRules(field, one)), REFUSAL].join('\n')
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

/** The client learns at once that nobody will answer. */
const REFUSAL = 'reject with icmp type admin-prohibited'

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
