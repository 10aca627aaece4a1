/**
 * A slow reference implementation of `podAffinity`, which counts all pods for every check. Used by
 * `place-twin.test.ts`.
 */
import fc from 'fast-check'
import type {
  Node,
  PodAffinity,
  PodTemplate,
  State,
  Workload,
  WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { specs } from '../arbitrary.ts'
import { constraint } from '../fixtures.ts'

const affinity = (facts: Partial<PodAffinity>): PodAffinity => ({
  selector: 'self',
  topologyKey: 'zone',
  hard: true,
  weight: 80,
  ...facts,
})

const AFFINITIES: readonly (readonly PodAffinity[])[] = [
  [],
  [affinity({ atLeast: 1 })],
  [affinity({ atMost: 1 })],
  [affinity({ maxSkew: 1 })],
  [affinity({ maxSkew: 1, topologyKey: 'node.name' }), affinity({ atMost: 2 })],
  [affinity({ selector: [constraint('pod.workload', '==', 'web')], atLeast: 1, topologyKey: 'node.name' })],
  [affinity({ selector: [constraint('pod.image', '==', 'a')], atMost: 0, topologyKey: 'node.name' })],
  [affinity({ selector: [constraint('pod.image', 'in', 'a', 'b')], atLeast: 2 })],
  [affinity({ selector: [constraint('pod.image', '!=', 'a')], atLeast: 1, hard: false })],
  [affinity({ maxSkew: 1, hard: false })],
]

/**
 * Random specs with pod affinity. They have no soft constraints, whose scores would mix with those of preferred
 * affinity.
 */
export const affineSpecs: fc.Arbitrary<WorkloadSpec> = fc
  .tuple(specs, fc.constantFrom(...AFFINITIES))
  .map(([spec, podAffinity]) => ({
    ...spec,
    place: {
      ...spec.place,
      constraints: spec.place.constraints.filter(({ hard }) => hard),
      ...(podAffinity.length > 0 ? { podAffinity } : {}),
    },
  }))

/** A pod as affinity counts it. `isStaying` is false once the pod's desired state is stopped. */
export type Counted = {
  readonly workload: string
  readonly template: PodTemplate | undefined
  readonly node: Node
  readonly isStaying: boolean
}

const isSelected = ({ selector }: PodAffinity, owner: string, name: string, pod: PodTemplate): boolean => {
  if (selector === 'self') return name === owner
  const [{ attribute, operator, values }] = selector as [PodAffinity['selector'][0] & object]
  const value = attribute === 'pod.workload' ? name : pod.containers[0]!.image!
  return operator === '!=' ? value !== values[0] : values.includes(value)
}

const domainOf = (node: Node, { topologyKey }: PodAffinity): string =>
  topologyKey === 'node.name' ? node.name : node.labels[topologyKey]!

const hasDesiredPods = ({ spec, stopped }: Workload): boolean =>
  !stopped && (spec.kind === 'global' || spec.count > 0)

type Query = {
  readonly state: State
  readonly pods: readonly Counted[]
  readonly workload: Workload
  readonly node: Node
  readonly isOpen: (node: Node) => boolean
}

export const follows = (rule: PodAffinity, { state, pods, workload, node, isOpen }: Query): boolean => {
  const { name, pod: template } = workload.spec
  const selected = pods.filter(
    pod => pod.node.state === 'alive' && pod.template && isSelected(rule, name, pod.workload, pod.template),
  )
  const staying = selected.filter(pod => pod.isStaying)
  const count = (list: readonly Counted[], domain: string): number =>
    list.filter(pod => domainOf(pod.node, rule) === domain).length
  const here = domainOf(node, rule)
  const isOwn = isSelected(rule, name, name, template)
  if (rule.atMost !== undefined && count(selected, here) > rule.atMost) return false
  if (rule.atLeast !== undefined) {
    const [named] = rule.selector === 'self' ? [] : rule.selector
    const target = named?.attribute === 'pod.workload' ? state.workloads.get(named.values[0]!) : null
    const isVoid = target !== null && (target === undefined || !hasDesiredPods(target))
    const needed = isOwn || isVoid ? Math.min(rule.atLeast, staying.length) : rule.atLeast
    if (count(staying, here) < needed) return false
  }
  if (rule.maxSkew === undefined) return true
  const open = [...state.nodes.values()].filter(isOpen).map(other => count(staying, domainOf(other, rule)))
  return count(staying, here) + Number(isOwn) - Math.min(...open) <= rule.maxSkew
}

/** Whether the anti-affinity of all other workloads allows this workload on the node. */
export const isTolerated = ({ state, pods, workload, node }: Query): boolean =>
  [...state.workloads.values()].every(other => {
    if (other.spec.name === workload.spec.name) return true
    return (other.spec.place.podAffinity ?? []).every(rule => {
      const { name, pod: template } = other.spec
      if (!rule.hard || rule.atMost === undefined || rule.selector === 'self') return true
      if (!isSelected(rule, name, workload.spec.name, workload.spec.pod)) return true
      const near = pods.filter(
        pod => pod.node.state === 'alive' && domainOf(pod.node, rule) === domainOf(node, rule),
      )
      const selected = near.filter(pod => pod.template && isSelected(rule, name, pod.workload, pod.template))
      const isOwn = isSelected(rule, name, name, template)
      return near.every(pod => pod.workload !== name) || selected.length - Number(isOwn) < rule.atMost
    })
  })
