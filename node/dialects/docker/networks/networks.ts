/**
 * Derives Docker networks from the cluster state: the predefined ones, those that clients created, and those that
 * workloads only reference.
 */

import { createHash } from 'node:crypto'
import {
  type ClusterObject,
  inNamespace,
  type Labels,
  NAMELESS_NETWORK,
  namespaceOf,
  podNetworks,
  type State,
} from '../../../../scheduler/index.ts'
import { NETWORK_KIND } from '../../../api/operations/networks/internal.ts'
import { isOwn } from '../../../api/requests/access.ts'
import type { Caller } from '../../../api/requests/request.ts'
import { type Failure, invalid, notFound } from '../../../diagnostics/errors.ts'
import { rowId } from '../../../encoding/row-id.ts'
import { escapeName } from './names.ts'

/** The stored body of `POST /networks/create`. */
type NetworkDocument = {
  readonly Driver?: string
  readonly Scope?: string
  readonly EnableIPv6?: boolean
  readonly Internal?: boolean
  readonly Attachable?: boolean
  readonly Ingress?: boolean
  readonly ConfigOnly?: boolean
  readonly ConfigFrom?: { readonly Network?: string } | null
  readonly IPAM?: {
    readonly Driver?: string
    readonly Options?: Labels | null
    readonly Config?: readonly object[] | null
  } | null
  readonly Options?: Labels | null
}

export type DockerNetwork = {
  /** 64 hexadecimal digits, or 25 for a swarm-scoped network, as in Docker. */
  readonly id: string
  /** The namespace-qualified name. */
  readonly name: string
  readonly driver: string
  readonly scope: 'local' | 'swarm'
  readonly labels: Labels
  readonly createdAtMs: number
  readonly document: NetworkDocument
  /** `predefined`: built into every engine. `created`: created by a client. `named`: only referenced by workloads. */
  readonly source: 'predefined' | 'made' | 'named'
}

const SWARM_ID_LENGTH = 25

const PREDEFINED: readonly (readonly [
  name: string,
  document: NetworkDocument & { readonly Driver: string },
])[] = [
  [NAMELESS_NETWORK, { Driver: 'bridge' }],
  ['docker_gwbridge', { Driver: 'bridge' }],
  ['host', { Driver: 'host', IPAM: { Driver: 'default', Options: null, Config: [] } }],
  ['ingress', { Driver: 'overlay', Ingress: true }],
  ['none', { Driver: 'null', IPAM: { Driver: 'default', Options: null, Config: [] } }],
]

export const isPredefined = (name: string): boolean => PREDEFINED.some(([other]) => other === name)

/** Lists the networks that the caller may see, sorted by name. */
export const allNetworks = (state: State, caller: Pick<Caller, 'namespace'>): readonly DockerNetwork[] => {
  const created = NETWORK_KIND.list(state)
    .filter(({ spec }) => isOwn(spec.name, caller))
    .map(row => storedNetwork(state, row))
  const known = new Set(created.map(({ name }) => name))
  const all = [...predefined(state), ...created, ...namedNetworks(state, caller, known)]
  return all.sort((a, b) => (a.name < b.name ? -1 : 1))
}

const predefined = ({ cluster }: State): readonly DockerNetwork[] =>
  PREDEFINED.map(([name, document]) => ({
    ...kindOf(document, hashOf(cluster?.id ?? '', name)),
    name,
    labels: {},
    createdAtMs: cluster?.createdAtMs ?? 0,
    document,
    source: 'predefined',
  }))

export const storedNetwork = ({ cluster }: State, row: ClusterObject): DockerNetwork => {
  const document = documentOf(row)
  return {
    ...kindOf(document, rowId(cluster?.id ?? '', row)),
    name: row.spec.name,
    labels: row.spec.labels ?? {},
    createdAtMs: row.createdAtMs ?? 0,
    document,
    source: 'made',
  }
}

/** Workloads from other APIs may reference networks that no client has created. */
const namedNetworks = (
  { workloads, cluster }: State,
  caller: Pick<Caller, 'namespace'>,
  known: ReadonlySet<string>,
): readonly DockerNetwork[] => {
  const found = new Map<string, DockerNetwork>()
  for (const { spec, createdAtMs = 0 } of workloads.values()) {
    if (spec.pod.keepContainers || !isOwn(spec.name, caller)) continue
    for (const network of podNetworks(spec)) {
      const name = inNamespace(namespaceOf(spec.name), network.name)
      if (known.has(name) || isPredefined(name)) continue
      const first = Math.min(createdAtMs, found.get(name)?.createdAtMs ?? createdAtMs)
      const kind = kindOf({}, hashOf(cluster?.id ?? '', name))
      found.set(name, { ...kind, name, labels: {}, createdAtMs: first, document: {}, source: 'named' })
    }
  }
  return [...found.values()]
}

const documentOf = (row: ClusterObject): NetworkDocument =>
  (NETWORK_KIND.documentOf(row) ?? {}) as NetworkDocument

const kindOf = (
  { Driver, Scope }: NetworkDocument,
  id: string,
): Pick<DockerNetwork, 'id' | 'driver' | 'scope'> => {
  const driver = Driver || 'bridge'
  const isSwarm = driver === 'overlay' || Scope === 'swarm'
  return {
    driver,
    scope: isSwarm ? 'swarm' : 'local',
    id: isSwarm ? id.slice(0, SWARM_ID_LENGTH) : id,
  }
}

const hashOf = (cluster: string, name: string): string =>
  createHash('sha256').update(`${cluster}/network/${name}`).digest('hex')

/**
 * Finds a network by ID, name or ID prefix. Throws E_NOT_FOUND with Docker's wording, which scripts and clients match.
 */
export const findNetwork = (state: State, text: string, caller: Pick<Caller, 'namespace'>): DockerNetwork => {
  const networks = allNetworks(state, caller)
  const exact = networks.find(({ id, name }) => id === text || name === nameFor(escapeName(text), caller))
  if (exact !== undefined) return exact
  const [found, ...others] = text === '' ? [] : networks.filter(({ id }) => id.startsWith(text))
  if (found === undefined) throw unknownNetwork(text)
  if (others.length === 0) return found
  throw invalid(`network ${text} is ambiguous (${others.length + 1} matches found based on ID prefix)`)
}

/** Qualifies a bare name with the namespace of a namespace-scoped caller. */
export const nameFor = (text: string, { namespace }: Pick<Caller, 'namespace'>): string => {
  if (text.startsWith('default/')) return text.slice('default/'.length)
  return namespace === null || text.includes('/') || isPredefined(text) ? text : inNamespace(namespace, text)
}

export const unknownNetwork = (text: string): Failure => notFound(`network ${text} not found`)
