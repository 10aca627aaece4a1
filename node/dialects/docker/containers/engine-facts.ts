/** What only the engine of a container knows: its process, its image, its files. Without an answer, clients get what the state has. */
import type { Node } from '../../../../scheduler/index.ts'
import { type Json, type JsonMap, mapOf, omitUnset } from '../../../api/manifests/json.ts'
import { engineNodes } from '../../../api/operations/images/engines.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import type { DockerDeps } from '../deps.ts'
import { askNode } from '../images/engines.ts'
import type { Container } from './containers.ts'
import { hasPod } from './plain.ts'
import type { ContainerSummary } from './view-list.ts'

/** A node that hangs must not hold up the answer for long. */
const ANSWER_MS_MAX = 3_000

const withDeadline = (request: ApiRequest): ApiRequest => ({
  ...request,
  signal: AbortSignal.any([request.signal, AbortSignal.timeout(ANSWER_MS_MAX)]),
})

/** Null: the node or its engine does not answer, or knows nothing of it. */
const askFor = async (
  deps: DockerDeps,
  request: ApiRequest,
  node: Node,
  path: string,
  parameters: Readonly<Record<string, readonly string[]>>,
): Promise<Json | null> => {
  try {
    const answer = await askNode(deps, withDeadline(request), node, { method: 'GET', path, parameters })
    return answer.status === 200 ? (answer.document as Json) : null
  } catch (thrown) {
    request.signal.throwIfAborted()
    if (thrown instanceof Failure || (thrown as Error).name === 'TimeoutError') return null
    throw thrown
  }
}

const ENGINE_ID = /^[0-9a-f]{64}/
const engineIdOrNull = ({ status }: Container): string | null =>
  ENGINE_ID.exec(status?.runtimeId ?? '')?.[0] ?? null

/** `shown`: what the state has. Another node that has the container returns the whole. */
export const withEngineFacts = async (
  deps: DockerDeps,
  request: ApiRequest,
  {
    container,
    shown,
    hasSize,
  }: { readonly container: Container; readonly shown: JsonMap; readonly hasSize: boolean },
): Promise<JsonMap> => {
  const id = engineIdOrNull(container)
  const node = engineNodes(deps).find(each => each.id === container.pod.node)
  const isHere = node?.id === deps.node.id
  if (!hasPod(container) || id === null || node === undefined || (request.isForwarded && !isHere))
    return shown
  const size: Readonly<Record<string, readonly string[]>> = hasSize ? { size: ['1'] } : {}
  const path = `/containers/${isHere ? id : container.id}/json`
  const answer = mapOf((await askFor(deps, request, node, path, size)) ?? undefined)
  if (answer.Id === undefined) return shown
  if (!isHere) return answer
  const settings = mapOf(shown.NetworkSettings)
  const [, sandbox] = SANDBOX.exec(String(mapOf(answer.HostConfig).NetworkMode)) ?? []
  if (sandbox === undefined || settings.IPAddress !== '') return merged(shown, answer)
  const host = mapOf((await askFor(deps, request, node, `/containers/${sandbox}/json`, {})) ?? undefined)
  const NetworkSettings = withEngineAddress(settings, mapOf(host.NetworkSettings))
  return merged({ ...shown, NetworkSettings }, answer)
}

/** The network of another container. */
const SANDBOX = /^container:([0-9a-f]{64})$/

/** Where pods have no addresses in the cluster, that of the engine counts for all containers beside them. */
const withEngineAddress = (shown: JsonMap, engine: JsonMap): JsonMap => {
  const joined = Object.values(mapOf(engine.Networks)).map(each => mapOf(each))
  const { IPAddress, IPPrefixLen, Gateway } = joined.find(each => each.IPAddress) ?? {}
  if (IPAddress === undefined) return shown
  const address = omitUnset({ IPAddress, IPPrefixLen, Gateway })
  const networks = Object.entries(mapOf(shown.Networks)).map(([name, each]) => [
    name,
    { ...mapOf(each), ...address },
  ])
  return { ...shown, ...address, Networks: Object.fromEntries(networks) }
}

const OWN = [
  'Image',
  'ResolvConfPath',
  'HostnamePath',
  'HostsPath',
  'LogPath',
  'Driver',
  'Platform',
  'MountLabel',
  'ProcessLabel',
  'AppArmorProfile',
  'GraphDriver',
]
/** Of HostConfig: what an engine chooses unless it is told. */
const CHOSEN = ['CgroupnsMode', 'Runtime', 'MaskedPaths', 'ReadonlyPaths', 'MemorySwap']

/** Names, ids, labels and networks stay those of the cluster: the engine knows the pod's sandbox instead. */
const merged = (shown: JsonMap, engine: JsonMap): JsonMap => {
  const [state, config, host] = [mapOf(shown.State), mapOf(shown.Config), mapOf(shown.HostConfig)]
  const [known, asked, chosen] = [mapOf(engine.State), mapOf(engine.Config), mapOf(engine.HostConfig)]
  const pick = (from: JsonMap, names: readonly string[]): JsonMap =>
    Object.fromEntries(names.flatMap(name => (from[name] === undefined ? [] : [[name, from[name]]])))
  const isSame = known.Running === state.Running
  const hasProgram = shown.Path !== ''
  const sources = new Map(
    (Array.isArray(engine.Mounts) ? engine.Mounts : []).map(mount => [
      mapOf(mount).Destination,
      mapOf(mount).Source,
    ]),
  )
  const { Mounts, Config, NetworkSettings, Node, ...above } = shown
  return {
    ...above,
    ...pick(engine, OWN),
    ...(hasProgram ? {} : pick(engine, ['Path', 'Args'])),
    State: { ...state, ...(isSame ? pick(known, ['Pid', 'StartedAt', 'FinishedAt']) : {}) },
    HostConfig: { ...host, ...pick(chosen, CHOSEN) },
    ...pick(engine, ['SizeRw', 'SizeRootFs']),
    Mounts: (Array.isArray(Mounts) ? Mounts : []).map(mount => {
      const point = mapOf(mount)
      return point.Type === 'volume' ? { ...point, Source: sources.get(point.Destination) ?? '' } : point
    }),
    Config: { ...config, ...(hasProgram ? {} : pick(asked, ['Cmd', 'Entrypoint'])) },
    ...(NetworkSettings === undefined ? {} : { NetworkSettings }),
    ...(Node === undefined ? {} : { Node }),
  }
}

type Sizes = { readonly SizeRw?: number; readonly SizeRootFs?: number }

/** For `docker ps --size`: each engine is asked once. Rows of nodes that do not answer stay without. */
export const withSizes = async <Row extends Pick<ContainerSummary, 'Id'>>(
  deps: DockerDeps,
  request: ApiRequest,
  rows: readonly (readonly [Container, Row])[],
): Promise<readonly (Row & Sizes)[]> => {
  const nodes = engineNodes(deps).filter(
    ({ id }) => rows.some(([{ pod }]) => pod.node === id) && (!request.isForwarded || id === deps.node.id),
  )
  const answers = await Promise.all(
    nodes.map(node => askFor(deps, request, node, '/containers/json', { all: ['1'], size: ['1'] })),
  )
  // This node's engine knows its own ids, and other nodes answer with those of the cluster.
  const sizes = new Map(
    answers.flatMap(answer =>
      Array.isArray(answer) ? answer.map(each => [mapOf(each).Id, each as Sizes] as const) : [],
    ),
  )
  return rows.map(([container, row]) => {
    const { SizeRw, SizeRootFs } = sizes.get(engineIdOrNull(container) ?? '') ?? sizes.get(row.Id) ?? {}
    return {
      ...row,
      ...(SizeRw === undefined ? {} : { SizeRw }),
      ...(SizeRootFs === undefined ? {} : { SizeRootFs }),
    }
  })
}
