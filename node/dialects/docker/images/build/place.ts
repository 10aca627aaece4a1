/**
 * Chooses the node and the network for a build. As in classic Swarm, build arguments such as `constraint:zone==a`
 * constrain the node.
 */
import { bareName, compilePattern, type Node, type NodeId } from '../../../../../scheduler/index.ts'
import { isMap } from '../../../../api/manifests/json.ts'
import { engineNodes } from '../../../../api/operations/images/engines.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { Failure, invalid } from '../../../../diagnostics/errors.ts'
import { anyEngineNode, queryNode, thisNode } from '../../engine/query.ts'
import { membershipsOf } from '../../networks/endpoints.ts'
import { type DockerNetwork, findNetwork, isPredefined } from '../../networks/networks.ts'
import { connectedTo } from '../../networks/view.ts'
import type { Act, DockerDeps } from '../../protocol/deps.ts'
import { chooseBySpace } from './space.ts'

type BuildArguments = {
  /** The real build arguments, which are sent to the engine. */
  readonly values: Readonly<Record<string, string | null>>
  /** Expressions such as `zone==a`. */
  readonly constraints: readonly string[]
}

const PREFIX = 'constraint:'
/** Bounds the work, because each constraint is tested against every node. */
const CONSTRAINTS_MAX = 10
const CONSTRAINT = /^([\w.-]+)(==|!=)(~?)(.*)$/

/** Throws E_INVALID. */
export const argumentsIn = ({ query: { buildargs = '' } }: Pick<ApiRequest, 'query'>): BuildArguments => {
  const all = Object.entries(parseTextMap('buildargs', buildargs))
  const isConstraint = ([name]: readonly [string, unknown]): boolean => name.startsWith(PREFIX)
  return {
    values: Object.fromEntries(all.filter(each => !isConstraint(each))),
    // The client split the expression at its first `=`, so rejoin it.
    constraints: all
      .filter(isConstraint)
      .map(([name, value]) => `${name.slice(PREFIX.length)}${value === null ? '' : `=${value}`}`),
  }
}

/** `parameter` is the name to use in the error. Throws E_INVALID. */
export const parseTextMap = (parameter: string, text: string): Readonly<Record<string, string | null>> => {
  if (text === '') return {}
  try {
    const value: unknown = JSON.parse(text)
    if (value === null) return {}
    if (isMap(value) && Object.values(value).every(each => each === null || typeof each === 'string'))
      return value as Readonly<Record<string, string | null>>
  } catch {
    // Falls through to the error below.
  }
  throw invalid(`${parameter} must be JSON such as {"VERSION":"1"}, got "${text.slice(0, 100)}"`)
}

/** Throws E_PLACEMENT when no node with an engine satisfies the constraints. */
export const builderNode: Act<[BuildArguments], NodeId> = async (deps, request, { constraints }) => {
  const anyNode = anyEngineNode(deps, 'docker build')
  if (request.isForwarded) return anyNode
  if (constraints.length > CONSTRAINTS_MAX)
    throw invalid(`a build has at most ${CONSTRAINTS_MAX} constraints`)
  const rules = constraints.map(parseRule)
  const satisfying = (isAll: boolean): readonly Node[] =>
    engineNodes(deps).filter(node => rules.every(({ isSoft, holds }) => (isSoft && !isAll) || holds(node)))
  const preferred = satisfying(true)
  const [node, ...others] = preferred.length > 0 ? preferred : satisfying(false)
  if (node !== undefined) return (await chooseBySpace(deps, request, [node, ...others])).id
  throw new Failure('E_PLACEMENT', {
    message: 'Unable to find a node that satisfies the following conditions',
    why: constraints.join(', '),
    try: 'tutti nodes',
  })
}

const parseRule = (text: string): { readonly isSoft: boolean; holds(node: Node): boolean } => {
  const [, key = '', operator = '', soft = '', pattern = ''] = CONSTRAINT.exec(text) ?? []
  if (key === '') throw invalid(`"${text}" is not a constraint: write constraint:KEY==VALUE or KEY!=VALUE`)
  const isMatch = parsePattern(pattern)
  const matches = ({ id, name, labels }: Node): boolean =>
    (key === 'node' ? [id, name] : [labels[key] ?? '']).some(isMatch)
  return { isSoft: soft === '~', holds: node => matches(node) === (operator === '==') }
}

/** Compiles a constraint's value: `/a|b/` is a regular expression, and otherwise `*` is a wildcard. */
const parsePattern = (text: string): ((value: string) => boolean) => {
  const [, expression] = /^\/(.*)\/$/.exec(text) ?? []
  const escaped = text.split('*').map(part => part.replace(/[.+?^${}()|[\]\\]/g, '\\$&'))
  const pattern = compilePattern(expression ?? `^${escaped.join('.*')}$`)
  if (pattern.ok) return pattern.matches
  throw invalid({ message: `"${text}" is not a regular expression`, why: pattern.problem })
}

type Parameters = Readonly<Record<string, readonly string[]>>

/** Whether the network mode is built into the engine. */
const isBuiltIn = (mode: string): boolean =>
  ['', 'default'].includes(mode) || mode.startsWith('container:') || isPredefined(mode)

/** Returns the cluster network to build in, or null for a mode that is built into the engine. Throws E_NOT_FOUND. */
export const buildNetwork = ({ gateway }: DockerDeps, request: ApiRequest): DockerNetwork | null => {
  const { networkmode = '' } = request.query
  return isBuiltIn(networkmode) ? null : findNetwork(gateway.state(), networkmode, request.caller)
}

/** Returns the build parameters that give this node's engine access to the network. */
export const networkParameters: Act<[DockerNetwork], Parameters> = async (deps, request, network) => {
  const own = await networkInEngine(deps, request, network)
  if (own !== null) return { networkmode: [own] }
  // Pods with cluster addresses are in no engine network, but are reachable from the default one. Only their names must
  // be added.
  const { extrahosts = [] } = request.parameters
  return { networkmode: ['default'], extrahosts: [...extrahosts, ...hostsIn(deps, network)] }
}

/** Returns `extrahosts` entries such as `db:10.80.1.2` for the network's containers. */
const hostsIn = ({ gateway }: DockerDeps, network: DockerNetwork): readonly string[] => {
  const state = gateway.state()
  return connectedTo(state, network).flatMap(container => {
    const { address } = container.pod
    const { aliases = [] } = membershipsOf(state, container).get(network.name) ?? {}
    const names = new Set([container.name.replace(/^.*\//, ''), ...aliases])
    return address === undefined ? [] : [...names].map(name => `${name}:${address}`)
  })
}

/**
 * Finds the engine network `tutti-CLUSTER-NAME`. The runtime creates it for pods without cluster addresses, and keeps
 * it while it has containers.
 */
const networkInEngine: Act<[DockerNetwork], string | null> = async (deps, request, { name }) => {
  const label = [`tutti.cluster=${deps.gateway.state().cluster?.id ?? ''}`]
  const { document } = await queryNode(deps, request, thisNode(deps), {
    method: 'GET',
    path: '/networks',
    parameters: { filters: [JSON.stringify({ label })] },
  })
  const bare = bareName(name).replace(/[^a-zA-Z0-9_.-]/g, '-')
  const all = Array.isArray(document) ? (document as readonly { readonly Name: string }[]) : []
  return all.find(({ Name }) => /^tutti-[^-]{1,8}-(.*)$/.exec(Name)?.[1] === bare)?.Name ?? null
}
