/**
 * Adds the details that only a container's engine knows: process, image and file paths. If the engine does not respond,
 * clients get only what the cluster state has.
 */
import type { Node } from '../../../../scheduler/index.ts'
import { type Json, type JsonMap, mapOf, omitUnset } from '../../../api/manifests/json.ts'
import { engineNodes } from '../../../api/operations/images/engines.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { engineIdOrNull } from '../engine/proxy.ts'
import { queryNode } from '../engine/query.ts'
import type { Container } from '../model/containers.ts'
import { hasPod } from '../model/plain.ts'
import type { DockerDeps } from '../protocol/deps.ts'
import type { ContainerSummary } from './view-list.ts'

/** Limits how long an unresponsive node can delay the response. */
const TIMEOUT_MS = 3_000

const withDeadline = (request: ApiRequest): ApiRequest => ({
  ...request,
  signal: AbortSignal.any([request.signal, AbortSignal.timeout(TIMEOUT_MS)]),
})

/** Returns null if the node or its engine does not respond, or responds with an error such as 404. */
const tryGet = async (
  deps: DockerDeps,
  request: ApiRequest,
  node: Node,
  path: string,
  parameters: Readonly<Record<string, readonly string[]>>,
): Promise<Json | null> => {
  try {
    const reply = await queryNode(deps, withDeadline(request), node, { method: 'GET', path, parameters })
    return reply.status === 200 ? (reply.document as Json) : null
  } catch (thrown) {
    request.signal.throwIfAborted()
    if (thrown instanceof Failure || (thrown as Error).name === 'TimeoutError') return null
    throw thrown
  }
}

/**
 * `shown` is the inspect result built from the cluster state. If the container is on another node, that node returns
 * the complete result.
 */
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
  const reply = mapOf((await tryGet(deps, request, node, path, size)) ?? undefined)
  if (reply.Id === undefined) return shown
  if (!isHere) return reply
  const settings = mapOf(shown.NetworkSettings)
  const [, sandbox] = SANDBOX.exec(String(mapOf(reply.HostConfig).NetworkMode)) ?? []
  if (sandbox === undefined || settings.IPAddress !== '') return merge(shown, reply)
  const host = mapOf((await tryGet(deps, request, node, `/containers/${sandbox}/json`, {})) ?? undefined)
  const NetworkSettings = withEngineAddress(settings, mapOf(host.NetworkSettings))
  return merge({ ...shown, NetworkSettings }, reply)
}

/** Matches the network mode of a container that joins the network of its pod's sandbox container. */
const SANDBOX = /^container:([0-9a-f]{64})$/

/**
 * Fills in the address that the engine assigned. Used when pods have no cluster addresses; containers on the same node
 * can reach it.
 */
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

const ENGINE_FIELDS = [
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
/** The `HostConfig` fields for which the engine chooses a default. */
const ENGINE_DEFAULTS = ['CgroupnsMode', 'Runtime', 'MaskedPaths', 'ReadonlyPaths', 'MemorySwap']

/**
 * Merges in the engine's details. Names, IDs, labels and networks keep the cluster's values, because the engine's
 * describe the pod's sandbox.
 */
const merge = (shown: JsonMap, engine: JsonMap): JsonMap => {
  const [state, config, host] = [mapOf(shown.State), mapOf(shown.Config), mapOf(shown.HostConfig)]
  const [known, engineConfig, chosen] = [mapOf(engine.State), mapOf(engine.Config), mapOf(engine.HostConfig)]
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
    ...pick(engine, ENGINE_FIELDS),
    ...(hasProgram ? {} : pick(engine, ['Path', 'Args'])),
    State: { ...state, ...(isSame ? pick(known, ['Pid', 'StartedAt', 'FinishedAt']) : {}) },
    HostConfig: { ...host, ...pick(chosen, ENGINE_DEFAULTS) },
    ...pick(engine, ['SizeRw', 'SizeRootFs']),
    Mounts: (Array.isArray(Mounts) ? Mounts : []).map(mount => {
      const point = mapOf(mount)
      return point.Type === 'volume' ? { ...point, Source: sources.get(point.Destination) ?? '' } : point
    }),
    Config: { ...config, ...(hasProgram ? {} : pick(engineConfig, ['Cmd', 'Entrypoint'])) },
    ...(NetworkSettings === undefined ? {} : { NetworkSettings }),
    ...(Node === undefined ? {} : { Node }),
  }
}

type Sizes = { readonly SizeRw?: number; readonly SizeRootFs?: number }

/** Adds sizes for `docker ps --size`, with one request per engine. Rows from unresponsive nodes get no size. */
export const withSizes = async <Row extends Pick<ContainerSummary, 'Id'>>(
  deps: DockerDeps,
  request: ApiRequest,
  rows: readonly (readonly [Container, Row])[],
): Promise<readonly (Row & Sizes)[]> => {
  const nodes = engineNodes(deps).filter(
    ({ id }) => rows.some(([{ pod }]) => pod.node === id) && (!request.isForwarded || id === deps.node.id),
  )
  const replies = await Promise.all(
    nodes.map(node => tryGet(deps, request, node, '/containers/json', { all: ['1'], size: ['1'] })),
  )
  // The local engine responds with engine IDs, and other nodes respond with cluster IDs.
  const sizes = new Map(
    replies.flatMap(reply =>
      Array.isArray(reply) ? reply.map(each => [mapOf(each).Id, each as Sizes] as const) : [],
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
