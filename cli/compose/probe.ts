/** Asks the scheduler where services would run, by the dry run of a stand-in workload. A token for one namespace may do that, too. */

import { hasCode } from '../../node/diagnostics/errors.ts'
import type { WriteResult } from '../../node/dialects/native/schema.ts'
import type { Client } from '../client/client.ts'
import type { ClusterFacts } from './cluster-facts.ts'
import { type FormWorkload, mountsIn } from './workload-form.ts'

const CONTAINERS_MAX = 16

/** Null: a quota rejects the stand-in, or the node runs a version that does not tell. */
const probe = async (
  project: string,
  fields: object,
  client: Client,
): Promise<WriteResult['placement'] | null> => {
  const spec = { name: `${project}/compose.probe`, pod: { containers: [{ image: 'probe' }] }, ...fields }
  const result = await client.apply({ spec, dryRun: true }).catch(thrown => {
    if ((['E_FORBIDDEN', 'E_INVALID', 'E_VERSION'] as const).some(code => hasCode(thrown, code))) return null
    throw thrown
  })
  return result?.placement ?? null
}

/** Whether pods of all nodes that run images have addresses of their own. A caller who cannot find out assumes that they do. */
export const doNamesReachAllNodes = async (
  project: string,
  { nodes }: ClusterFacts,
  client: Client,
): Promise<boolean> =>
  nodes === null
    ? ((await probe(project, { count: 0 }, client))?.hasPodAddresses ?? true)
    : nodes.length > 0 && nodes.every(({ network }) => network?.pods === 'addresses')

/** One pod with the constraints, volumes, networks and reservations of all these services. */
const buildStandIn = (group: readonly FormWorkload[], more: readonly string[]): object => {
  const volumes = new Set(
    group.flatMap(mountsIn).flatMap(({ volume, perSlot }) => (perSlot ? [] : (volume ?? []))),
  )
  const mounts = [...volumes].map((volume, at) => ({ path: `/${at}`, volume }))
  const containers = group
    .flatMap(({ pod }) => pod.containers)
    .slice(0, CONTAINERS_MAX)
    .map(({ resources, limits }, at) => ({ name: `c${at}`, image: 'probe', resources, limits, mounts }))
  const constraints = [...new Set([...group.flatMap(({ place }) => place?.constraints ?? []), ...more])]
  return { pod: { containers }, place: { constraints }, networks: group[0]?.networks }
}

type Choice = { readonly project: string; readonly preferred: string | null; readonly facts: ClusterFacts }

/** Null: no node can run all of these services now. */
export const chooseNode = async (
  group: readonly FormWorkload[],
  { project, preferred, facts }: Choice,
  client: Client,
): Promise<string | null> => {
  for (const more of preferred === null ? [[]] : [[`node.name==${preferred}`], []]) {
    const [node] = (await probe(project, buildStandIn(group, more), client))?.nodes ?? []
    if (node !== undefined) return node
  }
  if (group.some(({ place }) => place?.constraints?.some(text => !text.endsWith('~')))) return null
  // The stand-in may not fit beside the pods that it stands for.
  const open = (facts.nodes ?? []).filter(({ state, schedulable }) => state === 'alive' && schedulable)
  const [emptiest] = open.sort((a, b) => a.pods - b.pods || (a.name < b.name ? -1 : 1))
  return (open.find(({ name }) => name === preferred) ?? emptiest)?.name ?? null
}
