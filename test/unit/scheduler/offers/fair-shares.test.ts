/** Frameworks with short tasks compete with a workload that could fill the cluster, in virtual time. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type NodeId,
  OfferBook,
  type PlacePolicy,
  type Pod,
  type PodId,
  plan,
  type RestartPolicy,
} from '../../../../scheduler/index.ts'
import { NodeTable } from '../../../../scheduler/place/rows/node-table.ts'
import { spec, World } from '../fixtures.ts'

const CPU_MILLIS = 400
const MEMORY_BYTES = 16 * 1024 ** 2
const TASK_MS = 5_000
const STEP_MS = 50
const resources = { cpuMillis: CPU_MILLIS, memoryBytes: MEMORY_BYTES }

const ONCE: RestartPolicy = { policy: 'never', backoffMs: 1, backoffMsMax: 1, attemptsMax: 0 }
const onNode = (node: NodeId): PlacePolicy => ({
  strategy: 'spread',
  constraints: [{ attribute: 'node.id', operator: '==', values: [node], hard: true, weight: 1 }],
  spread: [],
  maxPerNode: null,
})

type Scenario = {
  readonly isWebFirst: boolean
  /** How long a framework takes to respond to an offer. */
  readonly responseMs: number
  /** Each further task runs this much longer, up to a limit, so that tasks do not complete at the same moment. */
  readonly staggerMs: number
}

/** Returns the mean number of pods of the workload and of each framework over the last ten seconds. */
const shares = ({ isWebFirst, responseMs, staggerMs }: Scenario) => {
  const world = new World().init('ash', 'birch', 'cedar')
  const book = new OfferBook()
  let count = 0
  book.open('lead', () => undefined)
  /** Scheduled actions, each with its due time. */
  const later: { readonly atMs: number; act(): void }[] = []
  const after = (ms: number, act: () => void) => later.push({ atMs: world.nowMs + ms, act })
  for (const framework of ['f1', 'f2']) {
    world.ok({
      type: 'object/Put',
      checkIndex: null,
      spec: { type: 'stored', kind: 'framework', name: `${framework}/framework`, role: framework },
    })
    book.seek(framework, {
      roles: [framework],
      suppressed: [],
      listener(event) {
        if (event.type !== 'offers') return
        for (const offer of event.offers)
          after(responseMs, () => {
            const taken = book.take(framework, [offer.id])
            if (taken === null) return
            const size = Math.floor(offer.resources.cpuMillis / CPU_MILLIS)
            for (let at = 0; at < size; at++) {
              const name = `${framework}/t${++count}`
              const onLaunched = book.accept(offer, resources)
              after(20, () => {
                const task = spec(
                  { name, count: 1, kind: 'batch', restart: ONCE, place: onNode(offer.node) },
                  { resources },
                )
                world.ok({ type: 'workload/Apply', spec: task, checkIndex: null })
                onLaunched([name])
              })
            }
            book.refuse(taken, world.nowMs)
          })
      },
    })
  }
  const applyWeb = () => world.apply({ name: 'web', count: 30 }, { resources })
  if (isWebFirst) applyWeb()
  else after(3_000, applyWeb)
  const durationMsOf = ({ workload }: Pod): number =>
    TASK_MS + (Number(workload.split('/t')[1]) % 30) * staggerMs
  const seen = { web: 0, f1: 0, f2: 0 } as Record<string, number>
  let samples = 0
  const endMs = world.nowMs + 30_000
  while (world.nowMs < endMs) {
    world.nowMs += STEP_MS
    for (const one of later.filter(({ atMs }) => atMs <= world.nowMs)) {
      later.splice(later.indexOf(one), 1)
      one.act()
    }
    for (let round = 0; round < 50; round++) {
      const { state, nowMs } = world
      const offered = book.renew({ state, nodes: new NodeTable(state), nowMs, seed: nowMs })
      const podId = () => `q${++count}` as PodId
      const next = plan(state, { nowMs, seed: 1, podId, leadsSinceMs: 0, offered })
      if (next === null) break
      world.ok({ type: 'plan/Apply', plan: next })
    }
    for (const pod of world.live()) {
      if (pod.state === 'assigned') world.report(pod, { state: 'running', health: 'none' })
      else if (pod.workload !== 'web' && world.nowMs - pod.stateChangedAtMs >= durationMsOf(pod))
        world.report(pod, { state: 'succeeded' })
    }
    if (endMs - world.nowMs > 10_000) continue
    samples++
    for (const pod of world.live()) seen[pod.workload.split('/')[0]!]! += 1
  }
  return Object.fromEntries(Object.entries(seen).map(([name, sum]) => [name, sum / samples]))
}

test('two frameworks and a workload each get a third, in any order of arrival', () => {
  for (const isWebFirst of [true, false]) {
    const { web, f1, f2 } = shares({ isWebFirst, responseMs: 30, staggerMs: 0 })
    // Tasks are indivisible, so a count may be off by one.
    for (const count of [web!, f1!, f2!]) assert.ok(Math.abs(count - 10) <= 1, `${count} of 10`)
  }
})

test('a workload gets no more than its third while slow frameworks hold offers', () => {
  assert.is(shares({ isWebFirst: true, responseMs: 1_000, staggerMs: 100 }).web, 10)
  assert.is(shares({ isWebFirst: false, responseMs: 1_800, staggerMs: 100 }).web, 10)
})

test.run()
