/**
 * DNS providers for DNS-01 challenges. Each provider is configured by a secret named `site.dns` or `site.dns-NAME`. A
 * provider can run a command on the leader, so it is used only if it has an approval: a stored object with the digest
 * of the secret's data, which the API writes only for admins. Earlier Tutti versions let any operator write these
 * secrets, but no earlier version can write an approval.
 */
import { createHash } from 'node:crypto'
import { isIP } from 'node:net'
import {
  CONFIG_KIND,
  type Config,
  DEFAULT_NAMESPACE,
  defineKind,
  isNamespace,
  type State,
} from '../../../scheduler/index.ts'
import type { Vault } from '../../secrets/vault.ts'

const TSIG_ALGORITHMS = ['hmac-sha256', 'hmac-sha384', 'hmac-sha512', 'hmac-sha224', 'hmac-sha1'] as const

export type Rfc2136 = {
  readonly type: 'rfc2136'
  readonly host: string
  readonly port: number
  readonly keyName: string
  readonly algorithm: (typeof TSIG_ALGORITHMS)[number]
  readonly secret: Buffer
}

export type Hook = {
  readonly type: 'hook'
  readonly program: string
  readonly env: Readonly<Record<string, string>>
}

type DnsSettings = {
  /** The domains for which this provider is used, and in which it may write records. */
  readonly zones: readonly string[]
  /** The namespaces whose sites may use this provider. `*` means all namespaces. */
  readonly namespaces: readonly string[]
  /** If false, the provider is used only for wildcard hostnames. */
  readonly isForAllNames: boolean
  /** Recursive resolvers for CNAME, SOA and NS lookups. If empty, the node's resolvers are used. */
  readonly resolvers: readonly string[]
  readonly propagationTimeoutMs: number
  readonly updater: Rfc2136 | Hook
}

export type DnsProvider = DnsSettings & {
  /** The name of the provider's secret. */
  readonly name: string
  /** The Raft log index at which the provider's approval was last written. */
  readonly index: number
}

/** `name` and `zone` are in lower case, without the trailing dot. */
export type TxtRecord = { readonly name: string; readonly zone: string; readonly value: string }

/**
 * Provider secrets share the reserved `site.` prefix with certificate secrets. They cannot collide, because a
 * certificate's hostname always contains a dot.
 */
export const isDnsProviderName = (name: string): boolean => /^site\.dns(?:-[^./]+)?$/.test(name)

export const APPROVAL_KIND = defineKind<string>('dns-approval')

/** Returns the digest that an approval holds. `data` is the secret's encrypted data, as stored. */
export const computeApproval = (data: Config['data']): string =>
  createHash('sha256')
    .update(JSON.stringify(Object.entries(data).sort(([a], [b]) => (a < b ? -1 : 1))))
    .digest('hex')

export const isApproved = (state: State, name: string): boolean => {
  const spec = CONFIG_KIND.get(state, name)?.spec
  // Compare the raw JSON, so that a malformed approval cannot cause a parse error.
  const approval = APPROVAL_KIND.get(state, name)?.manifests?.[APPROVAL_KIND.dialect]
  return spec !== undefined && approval === JSON.stringify(computeApproval(spec.data))
}

/**
 * Returns the approved providers, sorted by name. An unreadable or invalid provider is skipped, so that it does not
 * block other orders.
 */
export const readDnsProviders = async (
  state: State,
  vault: Pick<Vault, 'open'>,
): Promise<readonly DnsProvider[]> => {
  const names = APPROVAL_KIND.list(state).map(({ spec }) => spec.name)
  const providers: DnsProvider[] = []
  for (const name of names.sort()) {
    const spec = CONFIG_KIND.get(state, name)?.spec
    if (spec === undefined || !isApproved(state, name)) continue
    const index = APPROVAL_KIND.get(state, name)?.modifiedIndex ?? 0
    const settings = await vault.open(spec).then(parseDnsSettings, () => 'it cannot be decrypted')
    if (typeof settings !== 'string') providers.push({ ...settings, name, index })
  }
  return providers
}

export const isInZone = (name: string, zone: string): boolean => name === zone || name.endsWith(`.${zone}`)

type ChallengeChoice =
  | { readonly type: 'http-01' }
  | { readonly type: 'dns-01'; readonly provider: DnsProvider }
  | { readonly type: 'none'; readonly reason: string }

/**
 * Chooses the challenge type for a hostname that `namespace` owns. If several providers match, the one with the longest
 * zone wins.
 */
export const chooseChallenge = (
  providers: readonly DnsProvider[],
  host: string,
  namespace: string,
): ChallengeChoice => {
  const isWildcard = host.startsWith('*.')
  const matches = providers
    .flatMap(provider =>
      provider.zones.filter(zone => isInZone(host, zone)).map(zone => ({ provider, zone })),
    )
    .sort((a, b) => b.zone.length - a.zone.length)
  const chosen = matches.find(
    ({ provider: { namespaces, isForAllNames } }) =>
      (isWildcard || isForAllNames) && (namespaces.includes('*') || namespaces.includes(namespace)),
  )
  if (chosen !== undefined) return { type: 'dns-01', provider: chosen.provider }
  if (!isWildcard) return { type: 'http-01' }
  const reason =
    matches.length === 0
      ? 'a wildcard needs a certificate of your own, or a DNS provider for its zone: tutti help certificates'
      : `the DNS provider of this zone does not list ${namespace} in its namespaces: tutti help certificates`
  return { type: 'none', reason }
}

const COMMON_KEYS = ['zones', 'namespaces', 'names', 'resolvers', 'propagation-seconds']
const RFC_2136_KEYS = ['server', 'tsig-key', 'tsig-secret', 'tsig-algorithm']
const VARIABLE = /^[A-Z][A-Za-z0-9_]*$/
const DOMAIN = /^(?=.{1,253}$)[a-z0-9_-]{1,63}(?:\.[a-z0-9_-]{1,63})*$/
const PROPAGATION_SECONDS = 120
const PROPAGATION_SECONDS_MAX = 3_600

export const normalizeName = (name: string): string => name.toLowerCase().replace(/\.$/, '')

/** Returns the settings, or the first error. An unknown key is an error, because a misspelled restriction would have no effect. */
export const parseDnsSettings = (values: ReadonlyMap<string, Uint8Array>): DnsSettings | string => {
  const pairs = new Map([...values].map(([key, value]) => [key, Buffer.from(value).toString().trim()]))
  const list = (key: string): readonly string[] => (pairs.get(key) ?? '').split(/[\s,]+/).filter(Boolean)
  const isHook = pairs.has('hook')
  if (isHook === pairs.has('server')) return 'it needs either server (RFC 2136) or hook'
  const known = [...COMMON_KEYS, ...(isHook ? ['hook'] : RFC_2136_KEYS)]
  const unknown = [...pairs.keys()].find(key => !known.includes(key) && !(isHook && VARIABLE.test(key)))
  if (unknown !== undefined) return `${unknown} is not one of its settings: ${known.join(', ')}`

  const zones = list('zones').map(normalizeName)
  if (zones.length === 0 || !zones.every(zone => DOMAIN.test(zone)))
    return 'zones must list domains, such as example.com'
  const namespaces = pairs.has('namespaces') ? list('namespaces') : [DEFAULT_NAMESPACE]
  if (!namespaces.every(each => each === '*' || isNamespace(each)))
    return 'namespaces must list namespaces, or be *'
  const names = pairs.get('names') ?? 'wildcards'
  if (names !== 'wildcards' && names !== 'all') return 'names must be wildcards or all'
  const resolvers = list('resolvers')
  if (!resolvers.every(each => isIP(parseAddress(each)?.host ?? '') !== 0))
    return 'resolvers must list IP addresses, each with an optional port'
  const seconds = Number(pairs.get('propagation-seconds') ?? PROPAGATION_SECONDS)
  if (!(seconds >= 1 && seconds <= PROPAGATION_SECONDS_MAX))
    return `propagation-seconds must be a number from 1 to ${PROPAGATION_SECONDS_MAX}`
  const updater = isHook ? parseHook(pairs) : parseRfc2136(pairs)
  if (typeof updater === 'string') return updater
  return {
    zones,
    namespaces,
    isForAllNames: names === 'all',
    resolvers,
    propagationTimeoutMs: seconds * 1_000,
    updater,
  }
}

const parseHook = (pairs: ReadonlyMap<string, string>): Hook | string => {
  const program = pairs.get('hook') ?? ''
  if (!program.startsWith('/')) return 'hook must be the absolute path of a program on the nodes'
  // Reject NUL here, because the error from `spawn` would quote the value, which may be a credential.
  if ([...pairs.values()].some(text => text.includes('\0'))) return 'a value must not contain a NUL character'
  return { type: 'hook', program, env: Object.fromEntries([...pairs].filter(([key]) => VARIABLE.test(key))) }
}

const parseRfc2136 = (pairs: ReadonlyMap<string, string>): Rfc2136 | string => {
  const address = parseAddress(pairs.get('server') ?? '')
  if (address === null) return 'server must be a host with an optional port, such as ns1.example.com:53'
  const keyName = normalizeName(pairs.get('tsig-key') ?? '')
  if (!DOMAIN.test(keyName)) return 'tsig-key must be the name of the TSIG key'
  const secret = pairs.get('tsig-secret') ?? ''
  if (!/^[A-Za-z0-9+/]{2,}={0,2}$/.test(secret))
    return 'tsig-secret must be the secret of the TSIG key, in base64'
  const requested = normalizeName(pairs.get('tsig-algorithm') ?? TSIG_ALGORITHMS[0])
  const algorithm = TSIG_ALGORITHMS.find(each => each === requested)
  if (algorithm === undefined) return `tsig-algorithm must be one of ${TSIG_ALGORITHMS.join(', ')}`
  return { type: 'rfc2136', ...address, keyName, algorithm, secret: Buffer.from(secret, 'base64') }
}

const DNS_PORT = 53

/** Parses `host`, `host:port`, an IPv6 address, or `[address]:port`. */
const parseAddress = (text: string): { readonly host: string; readonly port: number } | null => {
  if (isIP(text) !== 0) return { host: text, port: DNS_PORT }
  const [, bracketed, plain, digits] = /^(?:\[([\da-f:.]+)\]|([\w.-]+))(?::(\d{1,5}))?$/i.exec(text) ?? []
  const [host, port] = [bracketed ?? plain, Number(digits ?? DNS_PORT)]
  return host === undefined || port < 1 || port > 65_535 ? null : { host, port }
}
