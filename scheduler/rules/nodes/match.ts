/**
 * Whether a workload may run on a node, given the node's runtime, the workload's hard constraints, and `no-execute`
 * taints.
 */
import type { Node } from '../../model/node.ts'
import type { Constraint } from '../../model/placement.ts'
import type { PodTemplate } from '../../model/pod.ts'
import type { WorkloadSpec } from '../../model/workload.ts'
import { compilePattern } from '../../primitives/pattern.ts'
import { enforcesInternal, isInternalOnly, podNetworks } from '../workloads/pod-networks.ts'
import { isInRegions } from './region-ranks.ts'
import { repellingTaint } from './taints.ts'

/** Returns the node's value for a constraint's attribute, or undefined if the node has no such attribute or label. */
export const attributeOf = (node: Node, attribute: string): string | undefined => {
  switch (attribute) {
    case 'node.name':
      return node.name
    case 'node.id':
      return node.id
    case 'node.address':
      return node.address
    case 'node.runtime':
      return node.runtime
    default: {
      const { attributes = {}, labels } = node
      const from = Object.hasOwn(attributes, attribute) ? attributes : labels
      return Object.hasOwn(from, attribute) ? from[attribute] : undefined
    }
  }
}

/**
 * Compiles a constraint into a predicate on attribute values. Call the predicate once per distinct value, not once per
 * node. A node without the label passes only `!=` and `notin`.
 */
export const testOf = (constraint: Constraint): ((value: string | undefined) => boolean) => {
  const passes = plainTestOf(constraint)
  return constraint.negated ? value => !passes(value) : passes
}

const plainTestOf = ({ operator, values }: Constraint): ((value: string | undefined) => boolean) => {
  switch (operator) {
    case '==':
      return value => value === values[0]
    case '!=':
      return value => value !== values[0]
    case 'in':
      return value => value !== undefined && values.includes(value)
    case 'notin':
      return value => value === undefined || !values.includes(value)
    case 'exists':
      return value => value !== undefined
    case '>':
    case '<':
      return value => isInteger(value) && isInteger(values[0]) && compares(operator, value, values[0])
    case 'regex': {
      const compiled = compilePattern(values[0] ?? '')
      return value => compiled.ok && value !== undefined && compiled.matches(value)
    }
  }
}

/** Whether a string is an integer. The operators `>` and `<` compare only integers. */
export const isInteger = (text: string | undefined): text is string =>
  text !== undefined && /^-?\d{1,19}$/.test(text)

const compares = (operator: '>' | '<', value: string, limit: string): boolean =>
  operator === '>' ? BigInt(value) > BigInt(limit) : BigInt(value) < BigInt(limit)

/** Compiles an OR of ANDs: a node matches if it satisfies all constraints of at least one list. */
export const anyListOf = (lists: readonly (readonly Constraint[])[]): ((node: Node) => boolean) => {
  const tests = lists.map(list => list.map(one => ({ attribute: one.attribute, passes: testOf(one) })))
  return node =>
    tests.some(list => list.every(({ attribute, passes }) => passes(attributeOf(node, attribute))))
}

/** Whether the constraint excludes the values that it names. */
export const isForbidding = ({ operator, negated }: Constraint): boolean =>
  (operator === '!=' || operator === 'notin') !== (negated === true)

export type RuntimeNeeds = {
  /** The pod has containers with an image, which require a container engine. */
  readonly images: boolean
  /** The pod has commands without an image, which run as processes on the host. */
  readonly commands: boolean
  readonly mayReachNode: boolean
}

export const runtimeNeeds = ({ containers, mayReachNode }: PodTemplate): RuntimeNeeds => ({
  images: containers.some(({ image }) => image !== null),
  commands: hasHostCommands({ containers }),
  mayReachNode: mayReachNode === true,
})

type WithImages = { readonly containers: readonly { readonly image: string | null }[] }

/** Whether the pod runs as processes on the host instead of in a container engine. A pod cannot mix the two. */
export const hasHostCommands = ({ containers }: WithImages): boolean =>
  containers.some(({ image }) => image === null)

export const canRun = (node: Node, needs: RuntimeNeeds): boolean => {
  if (node.runtime === 'fake') return true
  if (needs.images) return node.runtime === 'docker' && !needs.commands
  return node.runtime === 'process' || (node.runsCommands === true && needs.mayReachNode)
}

/**
 * Whether only a missing permission keeps a host command off this node. A host process could reach the containers of
 * the node's engine, so it requires `mayReachNode`.
 */
export const lacksPermission = (node: Node, { mayReachNode }: RuntimeNeeds): boolean =>
  node.runtime === 'docker' && node.runsCommands === true && !mayReachNode

const matchers = new WeakMap<WorkloadSpec, (node: Node) => boolean>()

/** Returns a predicate for the nodes that a workload may run on. It is memoized by spec, which is immutable. */
export const nodeMatcher = (spec: WorkloadSpec): ((node: Node) => boolean) => {
  const matcher = matchers.get(spec) ?? buildMatcher(spec)
  matchers.set(spec, matcher)
  return matcher
}

const buildMatcher = (spec: WorkloadSpec): ((node: Node) => boolean) => {
  const needs = runtimeNeeds(spec.pod)
  const tests = spec.place.constraints
    .filter(({ hard }) => hard)
    .map(constraint => ({ attribute: constraint.attribute, passes: testOf(constraint) }))
  const isListed = spec.place.anyOf === undefined ? () => true : anyListOf(spec.place.anyOf)
  const isInternal = isInternalOnly(podNetworks(spec))
  return node =>
    canRun(node, needs) &&
    (!isInternal || enforcesInternal(node, spec)) &&
    isListed(node) &&
    isInRegions(spec.place, node) &&
    repellingTaint(node, spec.place, ['no-execute']) === undefined &&
    tests.every(({ attribute, passes }) => passes(attributeOf(node, attribute)))
}
