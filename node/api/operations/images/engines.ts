/**
 * Asks the container engines of all nodes: each has only some of the cluster's images. Engines speak Docker's API, and each node answers for
 * its own one when another node asks.
 */
import type { Node, State } from '../../../../scheduler/index.ts'
import { Failure, invalid, messageOf } from '../../../diagnostics/errors.ts'
import type { EngineProxy } from '../../../runtime/engine-proxy.ts'
import type { ApiRequest } from '../../requests/request.ts'
import type { Call, OperationDeps } from '../operation.ts'
import { type ImageDocument, withClusterId } from './documents.ts'

export type EngineCall = {
  readonly method: string
  /** Without the version: `/images/json`. */
  readonly path: string
  readonly parameters?: Readonly<Record<string, readonly string[]>>
  /** Of the API, as the client speaks it: `1.41`. Absent: the newest. */
  readonly version?: string
  /** For the engine of this node. */
  readonly headers?: Readonly<Record<string, string>>
}

export type NodeResponse = {
  readonly node: Node
  readonly status: number
  /** Parsed; null: it is no JSON. */
  readonly document: unknown
}

type Deps = Pick<OperationDeps, 'engine' | 'gateway' | 'node' | 'peers'>

/** Those that can be asked now. This node comes first. */
export const engineNodes = ({ node: self, gateway }: Pick<Deps, 'gateway' | 'node'>): readonly Node[] =>
  [...gateway.state().nodes.values()]
    .filter(node => node.state === 'alive' && node.runtime === 'docker')
    .sort((a, b) => Number(b.id === self.id) - Number(a.id === self.id) || (a.name < b.name ? -1 : 1))

export const noEngine = ({ nodes }: State, what: string): Failure => {
  const hasDead = [...nodes.values()].some(({ state, runtime }) => state !== 'left' && runtime === 'docker')
  return new Failure(hasDead ? 'E_UNREACHABLE' : 'E_INVALID', {
    message: `${what} takes a container engine`,
    why: hasDead ? 'no node with one is alive' : 'no node of the cluster has one',
    try: hasDead ? 'tutti nodes' : 'install Docker or Podman on a node and restart Tutti there',
  })
}

/** Throws E_INVALID when this node runs commands without an engine. */
export const localEngine = ({ engine, node }: Pick<Deps, 'engine' | 'node'>, what: string): EngineProxy => {
  if (engine !== undefined) return engine
  throw invalid({
    message: `${what} takes a container engine`,
    why: `node ${node.name} has none, and runs commands of its machine`,
    try: 'ask for a container on a node with an engine',
  })
}

export const queryOf = (parameters: EngineCall['parameters'] = {}): string => {
  const pairs = Object.entries(parameters).flatMap(([name, values]) =>
    values.map((value): [string, string] => [name, value]),
  )
  return pairs.length === 0 ? '' : `?${new URLSearchParams(pairs)}`
}

/** Nodes of the release before this one refuse newer versions in a path. The header has the client's own. */
const PEER_MINOR_MAX = 41
export const PEER_HEADER = 'tutti-docker-version'
const VERSION_PREFIX = /^\/v(\d+\.(\d+))(?=\/)/

/** A request of Docker's API as another node gets it. */
export const forPeer = <Request extends Pick<ApiRequest, 'path' | 'headers'>>(request: Request): Request => {
  const [, version, minor] = VERSION_PREFIX.exec(request.path) ?? []
  if (version === undefined || Number(minor) <= PEER_MINOR_MAX) return request
  return {
    ...request,
    path: request.path.replace(VERSION_PREFIX, `/v1.${PEER_MINOR_MAX}`),
    headers: { ...request.headers, [PEER_HEADER]: version },
  }
}

/** Throws E_UNREACHABLE, or E_RUNTIME_UNAVAILABLE. */
export const callEngine = async (
  deps: Deps,
  { caller, requestId, signal }: Call,
  node: Node,
  { method, path, parameters = {}, version, headers = {} }: EngineCall,
): Promise<NodeResponse> => {
  if (node.id === deps.node.id) {
    const engine = localEngine(deps, 'this request')
    const own = version === undefined ? {} : { version }
    const question = { method, path: `${path}${queryOf(parameters)}`, ...own, headers, signal }
    const answer = await engine.ask(question)
    return { node, status: answer.status, document: await documentOf(answer.body) }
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
  if ('connect' in reply) throw new Failure('E_INTERNAL', `${path} is no connection`)
  const { body, status } = reply
  return { node, status, document: await documentOf(isPieces(body) ? body : [body]) }
}

const isPieces = (
  body: string | Uint8Array | AsyncIterable<string | Uint8Array>,
): body is AsyncIterable<string | Uint8Array> => typeof body === 'object' && Symbol.asyncIterator in body

type Pieces = AsyncIterable<string | Uint8Array> | Iterable<string | Uint8Array>

export const readText = async (body: Pieces): Promise<string> => {
  const pieces: Uint8Array[] = []
  for await (const piece of body) pieces.push(Buffer.from(piece))
  return Buffer.concat(pieces).toString()
}

const documentOf = async (body: Pieces): Promise<unknown> => {
  const text = await readText(body)
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}

/** What all nodes answer that do. Throws when none does. */
export const callEngines = async (
  deps: Deps,
  call: Call,
  question: EngineCall,
  nodes: readonly Node[] = engineNodes(deps),
): Promise<readonly NodeResponse[]> => {
  if (nodes.length === 0) throw noEngine(deps.gateway.state(), 'this request')
  const settled = await Promise.allSettled(nodes.map(node => callEngine(deps, call, node, question)))
  const answers = settled.flatMap(each => (each.status === 'fulfilled' ? [each.value] : []))
  const [failed] = settled.flatMap(each => (each.status === 'rejected' ? [each.reason] : []))
  if (answers.length > 0 || failed === undefined) return answers
  throw failed instanceof Failure ? failed : new Failure('E_INTERNAL', messageOf(failed), { cause: failed })
}

/** The message of an engine's refusal. */
export const engineError = ({ document }: Pick<NodeResponse, 'document'>): string => {
  const { message } = (document ?? {}) as { readonly message?: unknown }
  return typeof message === 'string' ? message : 'the engine gives no reason'
}

/** Of an answer to `GET /images/json`. Throws what the engine refuses. */
export const imagesIn = (answer: NodeResponse): readonly ImageDocument[] => {
  if (answer.status === 200 && Array.isArray(answer.document)) return answer.document.map(withClusterId)
  const code = answer.status === 400 ? 'E_INVALID' : 'E_RUNTIME_UNAVAILABLE'
  throw new Failure(code, engineError(answer))
}
