/**
 * Admission of sites (HTTP ingress routes), for every API. A write may add neither a security setting that Tutti cannot
 * enforce nor a hostname of another namespace.
 */

import {
  findAddedHosts,
  findHostConflict,
  findHostNamespaces,
  HOST_CLAIM,
  hostObjectName,
  namespaceOf,
  protocolLevel,
  reviewSiteLabels,
  type SettingsReview,
  type State,
  sitesOf,
  sitesOfSpec,
  type Workload,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { Failure, invalid } from '../../../diagnostics/errors.ts'
import { findNewRejections } from '../../manifests/fields.ts'
import { type Call, type OperationDeps, submit, transaction } from '../operation.ts'
import { checkSiteRules } from './site-rules.ts'

/** The number of messages is limited because they are sent in response headers and errors. */
const MESSAGES_MAX = 10
/**
 * One log entry holds a limited number of commands. Further hostnames get no claim, and belong to the namespace of
 * their oldest site.
 */
const CLAIMS_MAX = 50

const abridge = (messages: readonly string[]): readonly string[] =>
  messages.length <= MESSAGES_MAX
    ? messages
    : [...messages.slice(0, MESSAGES_MAX), `and ${messages.length - MESSAGES_MAX} more settings of sites`]

/** `before` is null for a new object. Throws E_INVALID. */
export const assertNoNewRejections = (
  before: SettingsReview | null,
  after: SettingsReview,
  hint: string,
): void => {
  const added = findNewRejections(after.rejections, () => before?.rejections ?? [])
  if (added.length === 0) return
  throw invalid({
    message: abridge(added).join('\n'),
    why: 'the site would be served without this protection, so Tutti has changed nothing',
    try: hint,
  })
}

/** Formats the warnings for an accepted write. */
export const formatSiteWarnings = ({ warnings, rejections }: SettingsReview): readonly string[] =>
  abridge([...rejections.map(rejection => `${rejection}; the site denies requests`), ...warnings])

/** Throws E_FORBIDDEN, without naming the other namespace. */
export const assertHostsAvailable = (state: State, namespace: string, hosts: readonly string[]): void => {
  if (hosts.length === 0) return
  const sites = sitesOf(state)
  for (const host of hosts) {
    const taken = findHostConflict(state, host, namespace, sites)
    if (taken === null) continue
    const [requested = '', other = ''] = [host, taken].map(name => name.slice(0, 255) || '*')
    throw new Failure('E_FORBIDDEN', {
      message: `the hostname ${requested} ${taken === host ? 'belongs to' : 'overlaps with one of'} another namespace`,
      why: 'a hostname and its certificate belong to the first namespace that has a site for it',
      // For a wildcard, the hint must not reveal the other namespace's hostnames.
      try: `an admin can share it: tutti sites share '${host.startsWith('*.') ? requested : other}' ${namespace}`,
      facts: { host: requested, namespace },
    })
  }
}

export const findAddedWorkloadHosts = (row: Workload | null, spec: WorkloadSpec): readonly string[] =>
  findAddedHosts(row === null ? [] : sitesOfSpec(row.spec), sitesOfSpec(spec))

/**
 * Reports whether any node runs protocol 4, which enforces no site rules. The state machine blocks explicit rules while
 * such nodes exist, but cannot see rules in labels and annotations.
 */
export const clusterAgeOf = (state: State): { readonly hasOlderNodes: boolean } => ({
  hasOlderNodes: protocolLevel(state) < 5,
})

/** Throws E_INVALID. */
export const checkWorkloadRules = (row: Workload | null, spec: WorkloadSpec): Promise<void> =>
  checkSiteRules(row === null ? [] : sitesOfSpec(row.spec), sitesOfSpec(spec))

/** `row` is the stored workload. Throws E_INVALID or E_FORBIDDEN. */
export const checkWorkloadSites = (state: State, row: Workload | null, spec: WorkloadSpec): void => {
  assertNoNewRejections(
    row && reviewSiteLabels(row.spec, clusterAgeOf(state)),
    reviewSiteLabels(spec, clusterAgeOf(state)),
    'correct or remove the label; if your own Traefik or Caddy enforces it, add the label tutti.sites.proxy=external',
  )
  assertHostsAvailable(state, namespaceOf(spec.name), findAddedWorkloadHosts(row, spec))
}

type Claim = {
  /** The key of the row that `write` stores. The claims are removed with that row. */
  readonly owner: string
  readonly namespace: string
  readonly hosts: readonly string[]
}

/**
 * Optimistic locking for unclaimed hostnames: `write` and the claims become one log entry. If two writes race, the
 * second conflicts on the claim and runs again, so `write` must check the hostnames itself.
 */
export const withHostClaims = async <Result extends { readonly index: number }>(
  deps: Pick<OperationDeps, 'gateway'>,
  call: Call,
  { owner, namespace, hosts }: Claim,
  write: () => Promise<Result>,
): Promise<Result> => {
  const { gateway } = deps
  // Older members do not support command groups.
  if (hosts.length === 0 || protocolLevel(gateway.state()) < 4) return write()
  const { index, result } = await transaction(deps, call, async () => {
    const state = gateway.state()
    const sites = sitesOf(state)
    const free = hosts
      .filter(host => findHostNamespaces(state, host, sites).length === 0)
      .slice(0, CLAIMS_MAX)
    const locks = [...new Set(free.map(hostObjectName))].map(name => ({
      name,
      checkIndex: state.objects.get(`${HOST_CLAIM}/${name}`)?.modifiedIndex ?? 0,
    }))
    const written = await write()
    for (const { name, checkIndex } of locks) {
      // The value differs from that of an outdated claim, so that the write always advances the claim's
      // `modifiedIndex`.
      const labels = { [namespace]: String(checkIndex) }
      const spec = { type: 'stored', kind: HOST_CLAIM, name, labels } as const
      await submit(deps, call, { type: 'object/Put', spec, checkIndex, owner })
    }
    return written
  })
  return { ...result, index }
}
