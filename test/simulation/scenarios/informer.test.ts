/**
 * Simulates a Kubernetes informer: one list followed by watches must deliver every change, whichever node serves them.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createGateway } from '../../../node/api/gateway/gateway.ts'
import type { Reply } from '../../../node/api/requests/reply.ts'
import type { ApiRequest } from '../../../node/api/requests/request.ts'
import type { Clock } from '../../../node/async/clock.ts'
import type { KubernetesDeps } from '../../../node/dialects/kubernetes/core/kind.ts'
import { controllerKinds } from '../../../node/dialects/kubernetes/kinds/controllers/kinds.ts'
import { readHandlers } from '../../../node/dialects/kubernetes/requests/read.ts'
import { prng } from '../../harness/prng.ts'
import { Scenario, web } from '../scenario.ts'
import type { Machine } from '../world/machine.ts'

const HOUR_MS = 3_600_000
/** The mean intervals between leader changes and between writes. */
const LEADER_EVERY_MS = 20_000
const WRITE_EVERY_MS = 7_000

type Seen = { readonly type: string; readonly count: number; readonly version: string }
type Event = {
  readonly type: string
  readonly object: {
    readonly metadata: { readonly resourceVersion: string }
    readonly spec?: { readonly replicas: number }
  }
}

/** Returns a machine's list/watch handler for Deployments, without an HTTP server. */
const listOn = (machine: Machine): ((query: object, signal: AbortSignal) => Promise<Reply>) => {
  const { node } = machine
  // Freeze the monotonic clock, so that long operations never yield to the real event loop, which does not run here.
  const clock: Clock = Object.create(machine.clock, { monotonicMs: { value: () => 0 } })
  const gateway = createGateway({ consensus: node!.consensus, clock: machine.clock })
  const deps = { clock, gateway } as KubernetesDeps
  const kind = controllerKinds(deps).find(({ plural }) => plural === 'deployments')!
  const { list } = readHandlers(deps, kind)
  return async (query, signal) => {
    const caller = { role: 'admin', name: 'local', via: null, from: null, namespace: null, grants: [] }
    const request = {
      method: 'GET',
      path: '/',
      query,
      headers: { accept: 'application/json' },
      caller,
      signal,
    }
    return (await list(request as unknown as ApiRequest, {})) as Reply
  }
}

class Informer {
  readonly seen: Seen[] = []
  lists = 0
  readonly #machines: () => readonly Machine[]
  readonly #choose: (count: number) => number

  constructor(machines: () => readonly Machine[], choose: (count: number) => number) {
    this.#machines = machines
    this.#choose = choose
  }

  /** Watches through one random node after another, until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    let version: string | null = null
    while (!signal.aborted) {
      const machines = this.#machines()
      const machine = machines[this.#choose(machines.length)]!
      const list = listOn(machine)
      if (version === null) {
        const { body } = await list({}, signal)
        let text = ''
        for await (const chunk of typeof body === 'string' ? [body] : (body as AsyncIterable<string>))
          text += chunk
        version = JSON.parse(text).metadata.resourceVersion as string
        this.lists++
      }
      const watch = await list(
        { watch: 'true', resourceVersion: version, allowWatchBookmarks: 'true', timeoutSeconds: '45' },
        signal,
      )
      for await (const line of watch.body as AsyncIterable<string>) {
        const { type, object } = JSON.parse(line) as Event
        if (type === 'ERROR') {
          version = null
          break
        }
        version = object.metadata.resourceVersion
        if (type !== 'BOOKMARK') this.seen.push({ type, count: object.spec!.replicas, version })
      }
    }
  }
}

test('an informer misses no change during an hour of leader changes', async () => {
  const scenario = await Scenario.start(3)
  const rng = prng(11, 'informer')
  await scenario.answer(scenario.apply(scenario.leader(), 1))
  const informer = new Informer(
    () => scenario.world.machines.filter(({ node }) => node?.isReady()),
    count => Math.floor(rng.random() * count),
  )
  const over = new AbortController()
  const running = informer.run(over.signal)
  const untilMs = scenario.world.timeline.nowMs() + HOUR_MS
  const written: number[] = []
  let leaders = 0
  let leaderAtMs = 0
  while (scenario.world.timeline.nowMs() < untilMs) {
    await scenario.pass(rng.random() * 2 * WRITE_EVERY_MS)
    const leader = scenario.leader()
    if (leader === null) continue
    if (scenario.world.timeline.nowMs() > leaderAtMs) {
      leaderAtMs = scenario.world.timeline.nowMs() + rng.random() * 2 * LEADER_EVERY_MS
      leaders++
      void leader.node?.consensus.transferLeadership({ timeoutMs: 3_000 }).catch(() => undefined)
    }
    const count = (written.at(-1) ?? 1) === 1 ? 2 : 1
    const { ok } = await scenario.answer(scenario.submit(scenario.leader() ?? leader, scale(leader, count)))
    if (ok) written.push(count)
  }
  await scenario.pass(60_000)
  over.abort()
  await scenario.answer(running)
  assert.is(informer.lists, 1, 'the informer never had to relist')
  assert.ok(leaders > 100, `${leaders} leaders`)
  const counts = informer.seen.map(({ count }) => count).filter((count, at, all) => count !== all[at - 1])
  assert.equal(counts, [1, ...written].slice(counts[0] === 1 ? 0 : 1), 'every change was seen, in order')
})

const scale = (machine: Machine, count: number) =>
  ({ type: 'workload/Scale', atMs: machine.clock.wallMs(), name: web(1).name, count }) as const

test.run()
