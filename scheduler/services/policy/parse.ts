/**
 * Parses a stored network policy into typed values. Earlier versions stored CIDRs and ports without validation, and the
 * replicated state machine must still accept such log entries. An invalid peer or port allows nothing, and the rest of
 * its policy still applies.
 */
import type { Labels } from '../../model/meta.ts'
import type { Constraint } from '../../model/placement.ts'
import type { Policy, PolicyPort, PolicyRule } from '../../model/policy.ts'
import { testOf } from '../../rules/nodes/match.ts'
import { isAddress } from '../../validate/formats.ts'
import { type Interval, mergeIntervals, parseCidr, subtractIntervals } from './intervals.ts'

export type Protocol = PolicyPort['protocol']
/** Sorted, disjoint port intervals for each protocol. */
export type Ports = Readonly<Record<Protocol, readonly Interval[]>>
export type Selector = (labels: Labels) => boolean

export type PodSelector = {
  readonly pods: Selector
  /** Null selects only the policy's own namespace. */
  readonly namespaces: Selector | null
}

export type ParsedRule = {
  /** Null allows all peers. */
  readonly peers: { readonly ranges: readonly Interval[]; readonly selectors: readonly PodSelector[] } | null
  /** Null allows all ports. */
  readonly ports: Ports | null
  readonly namedPorts: readonly { readonly protocol: Protocol; readonly name: string }[]
}

/** The ingress rules or the egress rules of a policy. */
export type ParsedRules = {
  readonly rules: readonly ParsedRule[]
  /** The evaluation cost: roughly the number of comparisons that the rules need for each workload in the cluster. */
  readonly weight: number
}

export type ParsedPolicy = {
  readonly selects: Selector
  /** `from` is ingress, and `to` is egress. Null if the policy does not restrict that direction. */
  readonly from: ParsedRules | null
  readonly to: ParsedRules | null
  readonly hasInvalidEntries: boolean
}

const PORT_MAX = 65_535

export const parsePolicy = ({ selector, from, to }: Policy): ParsedPolicy => {
  let hasInvalidEntries = false
  const onInvalid = (): void => {
    hasInvalidEntries = true
  }
  const [incoming = null, outgoing = null] = [from, to].map(
    rules => rules && { rules: rules.map(rule => parseRule(rule, onInvalid)), weight: sum(rules, weightOf) },
  )
  return { selects: compileSelector(selector), from: incoming, to: outgoing, hasInvalidEntries }
}

const compileSelector = (constraints: readonly Constraint[]): Selector => {
  const tests = constraints.map(one => ({ key: one.attribute, passes: testOf(one) }))
  return labels =>
    tests.every(({ key, passes }) => passes(Object.hasOwn(labels, key) ? labels[key] : undefined))
}

const parseRule = ({ peers, ports }: PolicyRule, onInvalid: () => void): ParsedRule => {
  const ranges: (readonly Interval[])[] = []
  const selectors: PodSelector[] = []
  for (const peer of peers ?? []) {
    if ('range' in peer) ranges.push(parseBlock(peer.range, peer.except, onInvalid))
    else if (peer.pods === undefined && peer.namespaces === undefined) onInvalid()
    else
      selectors.push({
        pods: compileSelector(peer.pods ?? []),
        namespaces: peer.namespaces === undefined ? null : compileSelector(peer.namespaces),
      })
  }
  const numbered: Record<Protocol, Interval[]> = { tcp: [], udp: [] }
  const namedPorts: ParsedRule['namedPorts'][number][] = []
  for (const { protocol, port, endPort } of ports ?? []) {
    const [first, last] = port === undefined ? [1, PORT_MAX] : [port, endPort ?? port]
    if (protocol !== 'tcp' && protocol !== 'udp') onInvalid()
    else if (typeof port !== 'number' && endPort !== undefined) onInvalid()
    else if (typeof port === 'string') namedPorts.push({ protocol, name: port })
    else if (isPort(first) && isPort(last) && first <= last) numbered[protocol].push({ first, last })
    else onInvalid()
  }
  return {
    peers: peers === undefined ? null : { ranges: mergeIntervals(ranges.flat()), selectors },
    ports:
      ports === undefined ? null : { tcp: mergeIntervals(numbered.tcp), udp: mergeIntervals(numbered.udp) },
    namedPorts,
  }
}

const isPort = (value: unknown): value is number =>
  typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= PORT_MAX

/**
 * An invalid `except` entry voids its whole IP block, because the block without the exception would allow more than its
 * author intended.
 */
const parseBlock = (cidr: string, except: readonly string[], onInvalid: () => void): readonly Interval[] => {
  const block = parseCidr(cidr)
  const holes = except.flatMap(text => parseCidr(text) ?? [])
  if (block !== null && holes.length === except.length) return subtractIntervals(block, holes)
  // Pods have only IPv4 addresses, so a valid IPv6 block matches nothing.
  if (!isIpv6Cidr(cidr)) onInvalid()
  return []
}

const isIpv6Cidr = (text: string): boolean => {
  const [, address = '', bits = ''] = /^([\da-f:.]{2,45})\/(\d{1,3})$/i.exec(text) ?? []
  return address.includes(':') && isAddress(address) && Number(bits) <= 128
}

const sum = <Item>(items: readonly Item[], measure: (item: Item) => number): number =>
  items.reduce((total, item) => total + measure(item), 0)

const weightOf = ({ peers = [], ports = [] }: PolicyRule): number =>
  1 +
  sum(ports, ({ port }) => (typeof port === 'string' ? 1 : 0)) +
  sum(peers, peer => {
    if ('range' in peer) return 0
    const constraints = [...(peer.pods ?? []), ...(peer.namespaces ?? [])]
    return Math.max(
      1,
      sum(constraints, ({ values }) => Math.max(1, values.length)),
    )
  })
