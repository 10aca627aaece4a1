/**
 * A log must produce the same state as in each release, because old and new nodes apply it side by side, and replay
 * entries from before their upgrade. The code of the releases comes from the repository's history.
 */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  apply,
  emptyState,
  type Labels,
  type Outcome,
  type Plan,
  type PodId,
  type plan,
  type Request,
  type State,
  snapshotOf,
} from '../../../../scheduler/index.ts'
import { installReleased } from '../../../harness/prerequisites/released.ts'
import { actions, startCluster } from '../arbitrary.ts'
import { type Act, constraint, id, nodeFacts, SECRET, spec, World } from '../fixtures.ts'

/** The scheduler's API, as a released version exports it. */
type Released = {
  emptyState(): State
  apply(state: State, request: Request, at: { index: number; term: number }): Outcome
  snapshotOf(state: State): unknown
  /** Only protocol 3 exports these two functions. All commands of these tests are part of protocol 4. */
  featuresOf?(act: Act): readonly { readonly feature: string; readonly what: string }[]
  mayUse?(state: State, feature: string): boolean
  plan: typeof plan
}

const test = suite('released twin')

const loadRelease = (protocol: number): Promise<Released> =>
  import(pathToFileURL(join(installReleased(protocol < 4 ? 'second' : 'last'), 'scheduler/index.ts')).href)

/**
 * Names and labels by protocol. The first release had other limits, and rejected invalid values before they entered the
 * log.
 */
const TEXTS = {
  2: { names: ['web', 'prod/web', 'job'], labels: [{}, { a: 'b' }, { 'a.b/c': '' }] },
  3: {
    names: ['web', 'prod/web', 'job', 'comp_web_1', 'web.2', 'Web', '1', 'a/b/c', 'node/ash'],
    labels: [{}, { a: 'b' }, { hash: 'x'.repeat(64) }, { 'a b': '' }, { ['k'.repeat(200)]: '' }],
  },
} as const
const numbers = fc.constantFrom(-1, 0, 1, 2, 1.5, 1_000_000)
const nodes = fc.constantFrom('ash', 'birch', 'doug')
const checks = fc.constantFrom(null, 0, 3, 1_000)

/** Generates commands that are mostly rejected. Outcomes, including their messages, are part of the state. */
const invalidCommands = (names: fc.Arbitrary<string>, labels: fc.Arbitrary<Labels>): fc.Arbitrary<Act> =>
  fc.oneof(
    fc.tuple(names, labels, numbers, checks).map(
      ([name, given, count, checkIndex]): Act => ({
        type: 'workload/Apply',
        spec: spec({ name, count, pod: { labels: given, containers: spec().pod.containers } }),
        checkIndex,
      }),
    ),
    fc.tuple(names, numbers, labels, fc.constantFrom('service', 'batch')).map(
      ([attribute, number, given, kind]): Act => ({
        type: 'workload/Apply',
        spec: spec(
          {
            kind,
            place: {
              strategy: 'spread',
              constraints: [constraint(attribute, '==', ...Object.keys(given))],
              spread: Object.keys(given),
              maxPerNode: number,
            },
            update: { parallelism: number, order: 'stop-first' },
            restart: { policy: 'always', backoffMs: number, backoffMsMax: 1, attemptsMax: number },
          },
          { name: attribute, image: null, env: given, resources: { cpuMillis: number, memoryBytes: 0 } },
        ),
        checkIndex: null,
      }),
    ),
    fc.tuple(names, numbers).map(([name, count]): Act => ({ type: 'workload/Scale', name, count })),
    fc
      .tuple(names, fc.constantFrom('workload/Stop', 'workload/Restart', 'workload/Remove'))
      .map(([name, type]): Act => ({ type, name })),
    fc
      .tuple(nodes, fc.constantFrom('node/Drain', 'node/Activate', 'node/Leave'))
      .map(([name, type]): Act => ({ type, id: id(name) })),
    fc.tuple(nodes, fc.constantFrom(1, 2, 3, 4), fc.constantFrom(SECRET, 'guess')).map(
      ([name, protocol, secretHash]): Act => ({
        type: 'node/Join',
        node: nodeFacts(name, { protocol }),
        tokenId: 't1',
        secretHash,
      }),
    ),
    fc.tuple(nodes, numbers).map(
      ([name, cpuMillis]): Act => ({
        type: 'node/Update',
        node: nodeFacts(name, { protocol: 2, capacity: { cpuMillis, memoryBytes: 0 } }),
      }),
    ),
    numbers.map((votersMax): Act => ({ type: 'cluster/SetVoters', votersMax })),
    numbers.map((waitMs): Act => ({ type: 'cluster/SetZoneLoss', waitMs })),
    fc.constantFrom('t1', 't9').map((token): Act => ({ type: 'token/Revoke', id: token })),
  )

/** A cluster whose leader and gateway run a release, and so propose only what every member supports. */
class ReleasedWorld extends World {
  readonly #released: Released
  /** The leader's own replica. A release cannot plan with today's state, whose secondary indexes differ. */
  readonly #replica: State
  #podNumber = 0

  constructor(released: Released) {
    super()
    this.#released = released
    this.#replica = released.emptyState()
  }

  override do(act: Act, ...more: [requestId?: string, afterIndex?: number]): Outcome {
    const missing = this.#released
      .featuresOf?.(act)
      .find(({ feature }) => !this.#released.mayUse?.(this.state, feature))
    if (missing === undefined) return super.do(act, ...more)
    const refusal = { code: 'E_VERSION', message: missing.what, facts: {} } as const
    return { ok: false, index: this.state.index, refusal }
  }

  override nextPlan(): Plan | null {
    const podId = (): PodId => `p${++this.#podNumber}` as PodId
    for (const { request, index } of this.log.slice(this.#replica.index))
      this.#released.apply(this.#replica, request, { index, term: 1 })
    return this.#released.plan(this.#replica, { nowMs: this.nowMs, seed: this.seed, podId, leadsSinceMs: 0 })
  }
}

for (const protocol of [2, 3, 4] as const)
  test(`entries of protocol ${protocol} produce the same outcomes and state as in the released version`, async () => {
    const released = await loadRelease(protocol)
    const texts = TEXTS[protocol === 2 ? 2 : 3]
    const invalid = invalidCommands(fc.constantFrom(...texts.names), fc.constantFrom<Labels>(...texts.labels))
    const steps = fc.oneof({ weight: 3, arbitrary: actions }, { weight: 1, arbitrary: invalid })
    fc.assert(
      fc.property(fc.array(steps, { minLength: 20, maxLength: 80 }), list => {
        const world = new ReleasedWorld(released)
        world.facts = { protocol }
        startCluster(world)
        for (const step of list) {
          if ('run' in step) step.run(world)
          else world.do(step)
        }
        const today = emptyState()
        const then = released.emptyState()
        for (const { request, index } of world.log) {
          const at = { index, term: 1 }
          assert.equal(apply(today, request, at), released.apply(then, request, at))
        }
        assert.equal(snapshotOf(today), released.snapshotOf(then))
      }),
      { numRuns: 60, seed: 11 },
    )
  })

test.run()
