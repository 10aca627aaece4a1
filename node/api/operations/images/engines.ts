/**
 * Sends Docker API requests to the container engines of all nodes, because each has only some of the cluster's images.
 * A request for another node's engine is forwarded to that node.
 */
import type { Node, State } from '../../../../scheduler/index.ts'
import { Failure, invalid, messageOf } from '../../../diagnostics/errors.ts'
import type { EngineProxy } from '../../../runtime/engine-proxy.ts'
import type { ApiRequest } from '../../requests/request.ts'
import type { Call, OperationDeps } from '../operation.ts'
import { type ImageDocument, withClusterId } from './documents.ts'

export type EngineCall = {
  readonly method: string
  /** The path without the version prefix, such as `/images/json`. */
  readonly path: string
  readonly parameters?: Readonly<Record<string, readonly string[]>>
  /** The client's Docker API version, such as `1.41`. Defaults to the newest. */
  readonly version?: string
  /** Headers, which are sent only to this node's own engine. */
  readonly headers?: Readonly<Record<string, string>>
}

export type NodeResponse = {
  readonly node: Node
  readonly status: number
  /** The parsed body, or null if it is not JSON. */
  readonly document: unknown
}

type Deps = Pick<OperationDeps, 'engine' | 'gateway' | 'node' | 'peers'>

/** Returns the live nodes that have an engine, this node first. */
export const engineNodes = ({ node: self, gateway }: Pick<Deps, 'gateway' | 'node'>): readonly Node[] =>
  [...gateway.state().nodes.values()]
    .filter(node => node.state === 'alive' && !node.stalled && node.runtime === 'docker')
    .sort((a, b) => Number(b.id === self.id) - Number(a.id === self.id) || (a.name < b.name ? -1 : 1))

export const noEngine = ({ nodes }: State, what: string): Failure => {
  const hasDead = [...nodes.values()].some(({ state, runtime }) => state !== 'left' && runtime === 'docker')
  return new Failure(hasDead ? 'E_UNREACHABLE' : 'E_INVALID', {
    message: `${what} requires a container engine`,
    why: hasDead ? 'no node with one is alive' : 'no node of the cluster has one',
    try: hasDead ? 'tutti nodes' : 'install Docker or Podman on a node and restart Tutti there',
  })
}

/** Returns this node's engine. Throws E_INVALID if the node runs host commands without an engine. */
export const localEngine = ({ engine, node }: Pick<Deps, 'engine' | 'node'>, what: string): EngineProxy => {
  if (engine !== undefined) return engine
  throw invalid({
    message: `${what} requires a container engine`,
    why: `node ${node.name} has none, and runs only host commands`,
    try: 'use a container on a node with an engine',
  })
}

export const queryOf = (parameters: EngineCall['parameters'] = {}): string => {
  const pairs = Object.entries(parameters).flatMap(([name, values]) =>
    values.map((value): [string, string] => [name, value]),
  )
  return pairs.length === 0 ? '' : `?${new URLSearchParams(pairs)}`
}

/**
 * Nodes of the previous release reject newer API versions in the path, so the client's real version travels in
 * `PEER_HEADER`.
 */
const PEER_MINOR_MAX = 41
export const PEER_HEADER = 'tutti-docker-version'
const VERSION_PREFIX = /^\/v(\d+\.(\d+))(?=\/)/

/** Rewrites a Docker API request for forwarding to another node. */
export const forPeer = <Request extends Pick<ApiRequest, 'path' | 'headers'>>(request: Request): Request => {
  const [, version, minor] = VERSION_PREFIX.exec(request.path) ?? []
  if (version === undefined || Number(minor) <= PEER_MINOR_MAX) return request
  return {
    ...request,
    path: request.path.replace(VERSION_PREFIX, `/v1.${PEER_MINOR_MAX}`),
    headers: { ...request.headers, [PEER_HEADER]: version },
  }
}

/** Calls one node's engine. Throws E_UNREACHABLE or E_RUNTIME_UNAVAILABLE. */
export const callEngine = async (
  deps: Deps,
  { caller, requestId, signal }: Call,
  node: Node,
  { method, path, parameters = {}, version, headers = {} }: EngineCall,
): Promise<NodeResponse> => {
  if (node.id === deps.node.id) {
    const engine = localEngine(deps, 'this request')
    const own = version === undefined ? {} : { version }
    const query = { method, path: `${path}${queryOf(parameters)}`, ...own, headers, signal }
    const response = await engine.ask(query)
    return { node, status: response.status, document: await readDocument(response.body) }
  }
  const request = {
    method,
    path: version === undefined ? path : `/v${version}${path}`,
    parameters,
    headers: {},
    caller,
    requestId,
    signal,
    body: async () => undefined,
    async *bytes() {},
  }
  const reply = await deps.peers.forward(node, forPeer(request))
  if ('connect' in reply) throw new Failure('E_INTERNAL', `${path} unexpectedly upgraded the connection`)
  const { body, status } = reply
  const chunks = typeof body === 'string' || body instanceof Uint8Array ? [body] : body
  return { node, status, document: await readDocument(chunks) }
}

type Chunks = AsyncIterable<string | Uint8Array> | Iterable<string | Uint8Array>

export const readText = async (body: Chunks): Promise<string> => {
  const chunks: Uint8Array[] = []
  for await (const chunk of body) chunks.push(Buffer.from(chunk))
  return Buffer.concat(chunks).toString()
}

const readDocument = async (body: Chunks): Promise<unknown> => {
  const text = await readText(body)
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}

/** Calls the engines of all given nodes, and returns the responses that arrive. Throws if no node responds. */
export const callEngines = async (
  deps: Deps,
  call: Call,
  query: EngineCall,
  nodes: readonly Node[] = engineNodes(deps),
): Promise<readonly NodeResponse[]> => {
  if (nodes.length === 0) throw noEngine(deps.gateway.state(), 'this request')
  const settled = await Promise.allSettled(nodes.map(node => callEngine(deps, call, node, query)))
  const responses = settled.flatMap(each => (each.status === 'fulfilled' ? [each.value] : []))
  const [failed] = settled.flatMap(each => (each.status === 'rejected' ? [each.reason] : []))
  if (responses.length > 0 || failed === undefined) return responses
  throw failed instanceof Failure ? failed : new Failure('E_INTERNAL', messageOf(failed), { cause: failed })
}

/** Returns the message of an engine's error response. */
export const engineError = ({ document }: Pick<NodeResponse, 'document'>): string => {
  const { message } = (document ?? {}) as { readonly message?: unknown }
  return typeof message === 'string' ? message : 'the engine gives no reason'
}

/** Returns the images in a response to `GET /images/json`. Throws if the response is an error. */
export const imagesIn = (response: NodeResponse): readonly ImageDocument[] => {
  if (response.status === 200 && Array.isArray(response.document)) return response.document.map(withClusterId)
  const code = response.status === 400 ? 'E_INVALID' : 'E_RUNTIME_UNAVAILABLE'
  throw new Failure(code, engineError(response))
}
