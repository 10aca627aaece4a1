/** Compares placement with a slow reference implementation, the twin, which recounts all pods for every choice. */
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type Constraint,
  isEnded,
  type Node,
  type NodeId,
  type Pod,
  place,
  reconcile,
  type StartAction,
  type State,
  type Workload,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { hashNumbers, hashText } from '../../../../scheduler/primitives/hash.ts'
import { revisionOf } from '../../../../scheduler/rules/pods/replacement.ts'
import { actions, specs, startCluster } from '../arbitrary.ts'
import { storageActions, storedSpecs } from '../arbitrary-storage.ts'
import { World } from '../fixtures.ts'
import { affineSpecs, follows, isTolerated } from './affinity-twin.ts'

type Taken = Pick<Pod, 'workload' | 'node' | 'generation' | 'resources' | 'desired'> & {
  ports: readonly number[]
  volumes: readonly string[]
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, next) => total + next, 0)

/** Returns the volumes that bind a slot to a node. Shared volumes do not. */
const volumesOf = (state: State, { name, pod }: WorkloadSpec, slot: number): readonly string[] =>
  (pod.containers[0]!.mounts ?? [])
    .flatMap(({ source }) =>
      'volume' in source ? [source.perSlot ? `${source.volume}-${name}.${slot}` : source.volume] : [],
    )
    .filter(volume => {
      const spec = state.objects.get(`volume/${volume}`)?.spec
      return spec?.type !== 'volume' || !spec.shared
    })

const satisfies = (node: Node, { attribute, operator, values }: Constraint): boolean => {
  const value = node.labels[attribute]
  if (operator === '==') return value === values[0]
  return value !== undefined && new RegExp(values[0]!).test(value)
}

class Twin {
  readonly #state: State
  readonly #seed: number
  readonly #taken: Taken[]

  constructor(state: State, seed: number) {
    this.#state = state
    this.#seed = seed
    const live = [...state.pods.values()].filter(pod => !isEnded(pod.state))
    this.#taken = live.map(pod => ({
      ...pod,
      volumes: pod.volumes ?? [],
      ports: pod.ports.map(({ host }) => host),
    }))
  }

  choose(action: StartAction): NodeId | null {
    const workload = this.#state.workloads.get(action.workload)!
    const nodes = [...this.#state.nodes.values()].filter(
      node =>
        (action.node === null || action.node === node.id) &&
        this.#fits(workload, node) &&
        this.#hasVolumes(workload, action.slot, node),
    )
    const best = nodes.sort((a, b) => this.#compare(workload, action, nodes.slice(), a, b))[0]
    if (!best) return null
    this.#taken.push({
      workload: action.workload,
      node: best.id,
      generation: workload.generation,
      desired: 'running',
      volumes: volumesOf(this.#state, workload.spec, action.slot),
      resources: workload.spec.pod.containers[0]!.resources,
      ports: workload.spec.pod.containers[0]!.ports.map(port => port.host ?? this.#freePort(best)),
    })
    return best.id
  }

  #query(workload: Workload, node: Node): Parameters<typeof follows>[1] {
    const { workloads, nodes } = this.#state
    return {
      state: this.#state,
      workload,
      node,
      pods: this.#taken.map(pod => ({
        workload: pod.workload,
        template: revisionOf(workloads.get(pod.workload), pod.generation)?.pod,
        node: nodes.get(pod.node)!,
        isStaying: pod.desired === 'running',
      })),
      isOpen: other =>
        other.state === 'alive' &&
        other.schedulable &&
        workload.spec.place.constraints.every(one => !one.hard || satisfies(other, one)),
    }
  }

  #hasVolumes({ spec }: Workload, slot: number, node: Node): boolean {
    return volumesOf(this.#state, spec, slot).every(volume => {
      const object = this.#state.objects.get(`volume/${volume}`)?.spec
      const home = object?.type === 'volume' ? object.node : null
      const users = this.#taken.filter(({ volumes }) => volumes.includes(volume))
      return (home === null || home === node.id) && users.every(pod => pod.node === node.id)
    })
  }

  #on(node: Node): readonly Taken[] {
    return this.#taken.filter(pod => pod.node === node.id)
  }

  #freePort(node: Node): number {
    const taken = this.#on(node).flatMap(({ ports }) => ports)
    return [...Array(100).keys()].map(step => 20_000 + step).find(port => !taken.includes(port))!
  }

  #fits(workload: Workload, node: Node): boolean {
    const { spec } = workload
    const { resources, ports } = spec.pod.containers[0]!
    const here = this.#on(node)
    const isFree = (key: 'cpuMillis' | 'memoryBytes'): boolean =>
      resources[key] === 0 || sum(here.map(pod => pod.resources[key])) + resources[key] <= node.capacity[key]
    const own = here.filter(pod => pod.workload === spec.name).length
    return (
      node.state === 'alive' &&
      node.schedulable &&
      (node.cordoned !== true || spec.kind === 'global') &&
      !this.#isTainted(spec, node, 'no-schedule') &&
      spec.place.constraints.every(one => !one.hard || satisfies(node, one)) &&
      (spec.place.regions ?? [node.labels.region!]).includes(node.labels.region!) &&
      (spec.kind === 'global' || own < (spec.place.maxPerNode ?? 1e9)) &&
      ports.every(({ host }) => host === null || !here.some(pod => pod.ports.includes(host))) &&
      isFree('cpuMillis') &&
      isFree('memoryBytes') &&
      (spec.place.podAffinity ?? []).every(
        rule => !rule.hard || follows(rule, this.#query(workload, node)),
      ) &&
      isTolerated(this.#query(workload, node))
    )
  }

  /** The generator produces specs that tolerate either all taints or none. */
  #isTainted({ place }: WorkloadSpec, node: Node, effect: string): boolean {
    return place.tolerations === undefined && (node.taints ?? []).some(taint => taint.effect === effect)
  }

  #staying(workload: Workload, isHere: (node: Node) => boolean): number {
    return this.#taken.filter(pod => {
      const node = this.#state.nodes.get(pod.node)!
      const stays = node.state === 'alive' && node.schedulable && pod.generation === workload.generation
      return pod.workload === workload.spec.name && stays && pod.desired === 'running' && isHere(node)
    }).length
  }

  /** The cost of each key of the strategy, most important first. */
  #costs(workload: Workload, action: StartAction, nodes: readonly Node[], node: Node): readonly number[] {
    const { strategy, spread } = workload.spec.place
    const failures = [...this.#state.pods.values()].filter(
      pod =>
        pod.workload === action.workload &&
        pod.slot === action.slot &&
        pod.generation === action.generation &&
        pod.state === 'failed' &&
        pod.node === node.id,
    ).length
    const labels = spread.map(key => this.#staying(workload, other => other.labels[key] === node.labels[key]))
    const count = (one: Node): number => this.#on(one).length
    const most = Math.max(...nodes.map(count))
    const last = {
      spread: [this.#staying(workload, other => other === node), count(node)],
      binpack: [10_000 - Math.round(this.#fill(workload, node) * 10_000), most - count(node)],
      random: [
        hashNumbers(hashText(node.id, 0), hashText(`${action.workload}.${action.slot}`, this.#seed)) % 10_000,
      ],
    }
    const isAvoided = this.#isTainted(workload.spec, node, 'prefer-no-schedule')
    const region = workload.spec.place.regions?.indexOf(node.labels.region!) ?? 0
    return [Number(failures > 1), Number(isAvoided), region, ...labels, ...last[strategy]]
  }

  #fill({ spec }: Workload, node: Node): number {
    const { resources } = spec.pod.containers[0]!
    const part = (key: 'cpuMillis' | 'memoryBytes'): number => {
      const used = sum(this.#on(node).map(pod => pod.resources[key])) + resources[key]
      return Math.min(1, used / node.capacity[key])
    }
    return (part('cpuMillis') + part('memoryBytes')) / 2
  }

  /** A soft constraint of weight 80, the only weight that the generator produces, outranks the strategy. */
  #compare(workload: Workload, action: StartAction, nodes: readonly Node[], a: Node, b: Node): number {
    const soft = workload.spec.place.constraints.filter(({ hard }) => !hard)
    for (const one of soft) if (satisfies(a, one) !== satisfies(b, one)) return satisfies(a, one) ? -1 : 1
    for (const rule of workload.spec.place.podAffinity ?? []) {
      const [isNearA, isNearB] = [a, b].map(node => follows(rule, this.#query(workload, node)))
      if (!rule.hard && isNearA !== isNearB) return isNearA ? -1 : 1
    }
    const costsOfA = this.#costs(workload, action, nodes, a)
    const costsOfB = this.#costs(workload, action, nodes, b)
    const at = costsOfA.findIndex((cost, i) => cost !== costsOfB[i])
    if (at !== -1) return costsOfA[at]! - costsOfB[at]!
    const tie = (node: Node): number =>
      hashNumbers(hashText(node.id, 0), hashText(action.workload, 0) ^ this.#seed)
    return tie(a) - tie(b) || (a.id < b.id ? -1 : 1)
  }
}

/** Orders as placement does: the highest priority first, then round-robin over the workloads in chunks of five. */
const inOrder = ({ workloads }: State, actions: readonly StartAction[]): readonly StartAction[] => {
  const priorityOf = ({ workload }: StartAction): number => workloads.get(workload)!.spec.priority ?? 0
  const priorities = [...new Set(actions.map(priorityOf))].sort((a, b) => b - a)
  return priorities.flatMap(priority => roundRobin(actions.filter(action => priorityOf(action) === priority)))
}

const roundRobin = (actions: readonly StartAction[]): readonly StartAction[] => {
  const names = [...new Set(actions.map(({ workload }) => workload))]
  const queues = names.map(name => actions.filter(({ workload }) => workload === name))
  const order: StartAction[] = []
  while (queues.some(queue => queue.length > 0)) for (const queue of queues) order.push(...queue.splice(0, 5))
  return order
}

type Choices = ReadonlyMap<StartAction, NodeId | null>

/** Pods for which an update has freed capacity are placed first if other pods would take that capacity. */
const chooseAll = (state: State, seed: number, actions: readonly StartAction[]): Choices => {
  const choose = (order: readonly StartAction[]): Choices => {
    const twin = new Twin(state, seed)
    const choices = new Map(inOrder(state, order).map(action => [action, twin.choose(action)]))
    // A pod with required affinity is retried, because its targets may have been placed after it.
    for (let isNew = true; isNew; ) {
      isNew = false
      for (const [action, node] of choices) {
        const { podAffinity = [] } = state.workloads.get(action.workload)!.spec.place
        if (node !== null || !podAffinity.some(({ hard, atMost }) => hard && atMost === undefined)) continue
        choices.set(action, twin.choose(action))
        isNew ||= choices.get(action) !== null
      }
    }
    return choices
  }
  const first = choose(actions)
  const entitled = actions.filter(action => action.hasMadeRoom)
  const others = actions.filter(action => !action.hasMadeRoom)
  const isCapacityTaken =
    entitled.some(action => first.get(action) === null) && others.some(action => first.get(action) !== null)
  return isCapacityTaken ? choose([...entitled, ...others]) : first
}

const compare = (steps: typeof actions, specGenerator: typeof specs): void => {
  let compared = 0
  fc.assert(
    fc.property(
      fc.array(steps, { minLength: 5, maxLength: 50 }),
      fc.array(specGenerator, { minLength: 1, maxLength: 4 }),
      fc.nat(1_000),
      (list, applied, seed) => {
        const world = startCluster(new World())
        for (const { run } of list) run(world)
        for (const spec of applied) world.do({ type: 'workload/Apply', spec, checkIndex: null })
        const actions = reconcile(world.state, world.nowMs).filter(action => action.type === 'start')
        const chosen = chooseAll(world.state, seed, actions)
        const { nowMs } = world
        // Runs once with the candidates recorded for each pod, and once without.
        for (const rankedRowsMax of [Number.POSITIVE_INFINITY, 0]) {
          const { placed, unplaced } = place(world.state, actions, { seed, nowMs, rankedRowsMax })
          for (const [action, node] of chosen) {
            const real = placed.find(one => one.action === action)
            assert.is(real?.node ?? null, node)
            assert.is(
              unplaced.some(one => one.action === action),
              node === null,
            )
            compared++
          }
        }
      },
    ),
    { numRuns: 300, seed: 5 },
  )
  assert.ok(compared > 1_000, `${compared} choices were compared`)
}

test('place chooses the same nodes as the slow twin', () => compare(actions, specs))

test('place matches the slow twin for pods with volumes', () => compare(storageActions, storedSpecs))

test('place matches the slow twin for pods with affinity and anti-affinity', () =>
  compare(actions, affineSpecs))

const regionalSpecs = fc
  .tuple(specs, fc.constantFrom(['eu', 'us'], ['us', 'eu'], ['eu']))
  .map(([one, regions]) => ({ ...one, place: { ...one.place, regions } }))

test('place matches the slow twin for workloads with regions', () => compare(actions, regionalSpecs))

test.run()
