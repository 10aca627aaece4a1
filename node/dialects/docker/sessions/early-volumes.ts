/**
 * Volumes of a container that has never been started. What is copied there must be in the volume itself, so that makes it on one node.
 * The container then starts there.
 */
import { type Mount, type NodeId, type State, volumeKey, volumeNameOf } from '../../../../scheduler/index.ts'
import { planApply } from '../../../api/operations/dry-run.ts'
import { queryOf, readText } from '../../../api/operations/images/engines.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { conflict, Failure } from '../../../diagnostics/errors.ts'
import type { EngineProxy } from '../../../runtime/engine-proxy.ts'
import type { Container } from '../containers/containers.ts'
import type { DockerDeps } from '../deps.ts'
import { refusedBy } from './stand-in.ts'

export type EarlyVolume = {
  /** With its namespace. */
  readonly name: string
  /** In the container. */
  readonly path: string
  /** Null: no node has it yet. */
  readonly home: NodeId | null
}

/** Null: the path is in no volume. Throws E_CONFLICT for a directory that only a started container has. */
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
    mount.subPath !== undefined ||
    volume?.shared === true ||
    volume?.options !== undefined
  )
    throw notYet(container, path, mount)
  return { name, path: mount.path, home: volume?.node ?? null }
}

/** Where the container would run if it were started now: by its constraints, and beside its other volumes. Throws E_PLACEMENT. */
export const firstNodeOf = (state: State, name: string, atMs: number): NodeId => {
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

const notYet = ({ name }: Container, path: string, { source }: Mount): Failure =>
  conflict({
    message: `${path} of container ${name} is in a ${'hostPath' in source ? 'directory of its node' : 'volume'}, which no node has mounted yet`,
    try: `docker start ${name}, and then the same again`,
  })

/** Labels by which the runtime of a node finds its volumes in the engine. */
const labelsOf = ({ gateway, node }: DockerDeps, name: string): Readonly<Record<string, string>> => ({
  'tutti.cluster': gateway.state().cluster?.id ?? '',
  'tutti.node': node.id,
  'tutti.volume': name,
})

/** For the first version of its files. */
const FIRST = { 'tutti.volume-version': '1' } as const

/** The volume is on this node from now on. Returns its name in the engine. */
export const makeHere = async (
  deps: DockerDeps,
  engine: EngineProxy,
  { caller, requestId, signal }: ApiRequest,
  { name, home }: EarlyVolume,
): Promise<string> => {
  if (home === null)
    await deps.operations.volumes.settle.run(
      // First, because the engine makes the volume for this node. Without files it is only an empty volume.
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
  const [present] = Volumes ?? []
  if (present !== undefined) return present.Name
  const made = await engine.ask({
    method: 'POST',
    path: '/volumes/create',
    headers: { 'content-type': 'application/json' },
    body: Buffer.from(JSON.stringify({ Labels: { ...labels, ...FIRST } })),
    signal,
  })
  const text = await readText(made.body)
  if (made.status !== 201) throw refusedBy(text)
  return (JSON.parse(text) as { readonly Name: string }).Name
}
