/**
 * Volumes of a container that has never been started. Files that are copied there must be in the real volume, so the
 * copy creates the volume on one node. The container later starts on that node.
 */

import { type Mount, type NodeId, type State, volumeKey, volumeNameOf } from '../../../../scheduler/index.ts'
import { planApply } from '../../../api/operations/dry-run.ts'
import { queryOf, readText } from '../../../api/operations/images/engines.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { conflict, Failure } from '../../../diagnostics/errors.ts'
import type { EngineProxy } from '../../../runtime/engine-proxy.ts'
import type { Container } from '../model/containers.ts'
import type { DockerDeps } from '../protocol/deps.ts'
import { createInEngine } from './temp-container.ts'

export type EarlyVolume = {
  /** The namespace-qualified name. */
  readonly name: string
  /** The mount path in the container. */
  readonly path: string
  /** The node that has the volume. Null if no node has it yet. */
  readonly home: NodeId | null
}

/**
 * Returns null if the path is not in a mount. Throws E_CONFLICT for a mount that exists only after the container
 * starts.
 */
export const volumeAt = (state: State, container: Container, path: string): EarlyVolume | null => {
  const mount = container.spec?.mounts
    ?.filter(each => `${path}/`.startsWith(`${each.path}/`))
    .sort((a, b) => b.path.length - a.path.length)[0]
  if (mount === undefined) return null
  const { workload, slot } = container.pod
  const name = 'volume' in mount.source ? volumeNameOf(workload, slot, mount.source) : null
  const spec = name === null ? undefined : state.objects.get(volumeKey(name))?.spec
  const volume = spec?.type === 'volume' ? spec : null
  if (
    name === null ||
    'nfs' in mount.source ||
    mount.subPath !== undefined ||
    volume?.shared === true ||
    volume?.options !== undefined
  )
    throw notMounted(container, path, mount)
  return { name, path: mount.path, home: volume?.node ?? null }
}

/**
 * Returns the node where the container would be placed now, given its constraints and its other volumes. Throws
 * E_PLACEMENT.
 */
export const predictNode = (state: State, name: string, atMs: number): NodeId => {
  const { spec } = state.workloads.get(name)!
  const { plan } = planApply(state, { type: 'workload/Apply', spec, checkIndex: null, atMs })
  let why = 'none can run it'
  for (const change of plan?.changes ?? []) {
    if (change.type === 'start' && change.pod.workload === name) return change.pod.node
    if (change.type === 'pend' && change.workload === name) why = change.slots[0]?.reason ?? why
  }
  throw new Failure('E_PLACEMENT', {
    message: `no node can have the volumes of container ${name} now`,
    why,
    try: `docker start ${name}, when one can`,
  })
}

const notMounted = ({ name }: Container, path: string, { source }: Mount): Failure =>
  conflict({
    message: `${path} of container ${name} is in a ${'hostPath' in source ? 'directory of its node' : 'volume'}, which no node has mounted yet`,
    try: `docker start ${name}, and then copy again`,
  })

/** The labels by which a node's runtime finds its volumes in the engine. */
const labelsOf = ({ gateway, node }: DockerDeps, name: string): Readonly<Record<string, string>> => ({
  'tutti.cluster': gateway.state().cluster?.id ?? '',
  'tutti.node': node.id,
  'tutti.volume': name,
})

/** Marks the first version of the volume's data. */
const FIRST_VERSION = { 'tutti.volume-version': '1' } as const

/** Assigns the volume to this node, and creates it in the engine if necessary. Returns its name in the engine. */
export const ensureVolume = async (
  deps: DockerDeps,
  engine: EngineProxy,
  { caller, requestId, signal }: ApiRequest,
  { name, home }: EarlyVolume,
): Promise<string> => {
  if (home === null)
    await deps.operations.volumes.settle.run(
      // Assign first, because the engine creates the volume for this node. If the copy then fails, only an empty volume
      // remains.
      { caller, signal, requestId: `${requestId}.volume` },
      { name, on: deps.node.id as NodeId },
    )
  const labels = labelsOf(deps, name)
  const label = Object.entries(labels).map(pair => pair.join('='))
  const path = `/volumes${queryOf({ filters: [JSON.stringify({ label })] })}`
  const listed = await engine.ask({ method: 'GET', path, signal })
  const { Volumes } = JSON.parse(await readText(listed.body)) as {
    readonly Volumes?: readonly { readonly Name: string }[] | null
  }
  const [existing] = Volumes ?? []
  if (existing !== undefined) return existing.Name
  const body = { Labels: { ...labels, ...FIRST_VERSION } }
  return (await createInEngine<{ readonly Name: string }>(engine, '/volumes/create', body, signal)).Name
}
