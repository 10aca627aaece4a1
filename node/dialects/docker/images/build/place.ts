/** Chooses the node that builds. As with the classic Swarm, build arguments such as `constraint:zone==a` say where. */
import { bareName, compilePattern, type Node, type NodeId } from '../../../../../scheduler/index.ts'
import { isMap } from '../../../../api/manifests/json.ts'
import { engineNodes } from '../../../../api/operations/images/engines.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { Failure, invalid } from '../../../../diagnostics/errors.ts'
import type { Act, DockerDeps } from '../../deps.ts'
import { membershipsOf } from '../../networks/endpoints.ts'
import { type DockerNetwork, findNetwork, isPredefined } from '../../networks/networks.ts'
import { connectedTo } from '../../networks/view.ts'
import { anyEngineNode, askNode, thisNode } from '../engines.ts'
import { chooseBySpace } from './space.ts'

type BuildArguments = {
  /** For the engine. */
  readonly values: Readonly<Record<string, string | null>>
  /** `zone==a` */
  readonly constraints: readonly string[]
}

const PREFIX = 'constraint:'
/** Each is tested against every node. */
const CONSTRAINTS_MAX = 10
const CONSTRAINT = /^([\w.-]+)(==|!=)(~?)(.*)$/

/** Throws E_INVALID. */
export const argumentsIn = ({ query: { buildargs = '' } }: Pick<ApiRequest, 'query'>): BuildArguments => {
  const all = Object.entries(parseTextMap('buildargs', buildargs))
  const isConstraint = ([name]: readonly [string, unknown]): boolean => name.startsWith(PREFIX)
  return {
    values: Object.fromEntries(all.filter(each => !isConstraint(each))),
    // The client has split the argument at its first `=`.
    constraints: all
      .filter(isConstraint)
      .map(([name, value]) => `${name.slice(PREFIX.length)}${value === null ? '' : `=${value}`}`),
  }
}

/** `parameter`: its name, for the error. Throws E_INVALID. */
export const parseTextMap = (parameter: string, text: string): Readonly<Record<string, string | null>> => {
  if (text === '') return {}
  try {
    const value: unknown = JSON.parse(text)
    if (value === null) return {}
    if (isMap(value) && Object.values(value).every(each => each === null || typeof each === 'string'))
      return value as Readonly<Record<string, string | null>>
  } catch {
    // The error below says it.
  }
  throw invalid(`${parameter} must be JSON such as {"VERSION":"1"}, got "${text.slice(0, 100)}"`)
}

/** Throws E_PLACEMENT when no node with an engine satisfies the constraints. */
export const builderNode: Act<[BuildArguments], NodeId> = async (deps, request, { constraints }) => {
  const anyNode = anyEngineNode(deps, 'docker build')
  if (request.isForwarded) return anyNode
  if (constraints.length > CONSTRAINTS_MAX)
    throw invalid(`a build has at most ${CONSTRAINTS_MAX} constraints`)
  const rules = constraints.map(ruleOf)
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

const ruleOf = (text: string): { readonly isSoft: boolean; holds(node: Node): boolean } => {
  const [, key = '', operator = '', soft = '', pattern = ''] = CONSTRAINT.exec(text) ?? []
  if (key === '') throw invalid(`"${text}" is no constraint: write constraint:KEY==VALUE or KEY!=VALUE`)
  const isMatch = patternOf(pattern)
  const matches = ({ id, name, labels }: Node): boolean =>
    (key === 'node' ? [id, name] : [labels[key] ?? '']).some(isMatch)
  return { isSoft: soft === '~', holds: node => matches(node) === (operator === '==') }
}

/** `/a|b/` is a regular expression, and a `*` stands for any text. */
const patternOf = (text: string): ((value: string) => boolean) => {
  const [, expression] = /^\/(.*)\/$/.exec(text) ?? []
  const escaped = text.split('*').map(part => part.replace(/[.+?^${}()|[\]\\]/g, '\\$&'))
  const pattern = compilePattern(expression ?? `^${escaped.join('.*')}$`)
  if (pattern.ok) return pattern.matches
  throw invalid({ message: `"${text}" is no regular expression`, why: pattern.problem })
}

type Parameters = Readonly<Record<string, readonly string[]>>

/** Words of the engine itself. */
const isOfEngine = (mode: string): boolean =>
  ['', 'default'].includes(mode) || mode.startsWith('container:') || isPredefined(mode)

/** Null: the engine knows the network itself. Throws E_NOT_FOUND. */
export const buildNetwork = ({ gateway }: DockerDeps, request: ApiRequest): DockerNetwork | null => {
  const { networkmode = '' } = request.query
  return isOfEngine(networkmode) ? null : findNetwork(gateway.state(), networkmode, request.caller)
}

/** For the engine of this node. */
export const networkParameters: Act<[DockerNetwork], Parameters> = async (deps, request, network) => {
  const own = await networkInEngine(deps, request, network)
  if (own !== null) return { networkmode: [own] }
  // Pods with addresses are in no network of the engine. All reach them there.
  const { extrahosts = [] } = request.parameters
  return { networkmode: ['default'], extrahosts: [...extrahosts, ...hostsIn(deps, network)] }
}

/** `db:10.80.1.2` */
const hostsIn = ({ gateway }: DockerDeps, network: DockerNetwork): readonly string[] => {
  const state = gateway.state()
  return connectedTo(state, network).flatMap(container => {
    const { address } = container.pod
    const { aliases = [] } = membershipsOf(state, container).get(network.name) ?? {}
    const names = new Set([container.name.replace(/^.*\//, ''), ...aliases])
    return address === undefined ? [] : [...names].map(name => `${name}:${address}`)
  })
}

/** The runtime makes networks for pods without an address, as long as a container is in them: `tutti-CLUSTER-NAME`. */
const networkInEngine: Act<[DockerNetwork], string | null> = async (deps, request, { name }) => {
  const label = [`tutti.cluster=${deps.gateway.state().cluster?.id ?? ''}`]
  const { document } = await askNode(deps, request, thisNode(deps), {
    method: 'GET',
    path: '/networks',
    parameters: { filters: [JSON.stringify({ label })] },
  })
  const bare = bareName(name).replace(/[^a-zA-Z0-9_.-]/g, '-')
  const all = Array.isArray(document) ? (document as readonly { readonly Name: string }[]) : []
  return all.find(({ Name }) => /^tutti-[^-]{1,8}-(.*)$/.exec(Name)?.[1] === bare)?.Name ?? null
}
