/**
 * Finds out where the scheduler would place services, by a dry run of a probe workload. This also works with a
 * namespace-scoped token.
 */

import { hasCode } from '../../node/diagnostics/errors.ts'
import type { WriteResult } from '../../node/dialects/native/schema/api.ts'
import type { Client } from '../client/client.ts'
import type { ClusterFacts } from './cluster-facts.ts'
import { type FormWorkload, mountsIn } from './workload-form.ts'

const CONTAINERS_MAX = 16

/**
 * Returns null if the probe is rejected, for example by a quota, or if the node's version does not report placements.
 */
const probe = async (
  project: string,
  fields: object,
  client: Pick<Client, 'apply'>,
): Promise<WriteResult['placement'] | null> => {
  const spec = { name: `${project}/compose.probe`, pod: { containers: [{ image: 'probe' }] }, ...fields }
  const result = await client.apply({ spec, dryRun: true }).catch(thrown => {
    if (hasCode(thrown, 'E_FORBIDDEN', 'E_INVALID', 'E_VERSION')) return null
    throw thrown
  })
  return result?.placement ?? null
}

/**
 * Whether pods have their own IP addresses on all nodes that run images. Assumes true if the caller cannot find out.
 */
export const doNamesReachAllNodes = async (
  project: string,
  { nodes }: ClusterFacts,
  client: Pick<Client, 'apply'>,
): Promise<boolean> =>
  nodes === null
    ? ((await probe(project, { count: 0 }, client))?.hasPodAddresses ?? true)
    : nodes.length > 0 && nodes.every(({ network }) => network?.pods === 'addresses')

/**
 * Builds a probe workload: one pod with the constraints, volumes, networks and reservations of all services in the
 * group.
 */
const buildProbe = (group: readonly FormWorkload[], extra: readonly string[]): object => {
  const volumes = new Set(
    group.flatMap(mountsIn).flatMap(({ volume, perSlot }) => (perSlot ? [] : (volume ?? []))),
  )
  const mounts = [...volumes].map((volume, at) => ({ path: `/${at}`, volume }))
  const containers = group
    .flatMap(({ pod }) => pod.containers)
    .slice(0, CONTAINERS_MAX)
    .map(({ resources, limits }, at) => ({ name: `c${at}`, image: 'probe', resources, limits, mounts }))
  const constraints = [...new Set([...group.flatMap(({ place }) => place?.constraints ?? []), ...extra])]
  return { pod: { containers }, place: { constraints }, networks: group[0]?.networks }
}

type Choice = { readonly project: string; readonly preferred: string | null; readonly facts: ClusterFacts }

/** Chooses a node for the whole group, trying `preferred` first. Returns null if no node can run the group now. */
export const chooseNode = async (
  group: readonly FormWorkload[],
  { project, preferred, facts }: Choice,
  client: Pick<Client, 'apply'>,
): Promise<string | null> => {
  for (const extra of preferred === null ? [[]] : [[`node.name==${preferred}`], []]) {
    const [node] = (await probe(project, buildProbe(group, extra), client))?.nodes ?? []
    if (node !== undefined) return node
  }
  if (group.some(({ place }) => place?.constraints?.some(text => !text.endsWith('~')))) return null
  // The probe may not fit while the services' current pods hold their resources. Fall back to the preferred or least
  // loaded node.
  const open = (facts.nodes ?? []).filter(({ state, schedulable }) => state === 'alive' && schedulable)
  const [emptiest] = open.sort((a, b) => a.pods - b.pods || (a.name < b.name ? -1 : 1))
  return (open.find(({ name }) => name === preferred) ?? emptiest)?.name ?? null
}
