/**
 * Tests that API requests are atomic: a kill -9 between any two messages leaves all of a request's changes, or none.
 * Uses the real API without its HTTP server.
 */

import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { ApiDeps } from '../../../node/api/deps.ts'
import { createGateway } from '../../../node/api/gateway/gateway.ts'
import { createDispatch, type Dispatch } from '../../../node/api/http/dispatch.ts'
import { createErrorReplies } from '../../../node/api/http/errors.ts'
import { buildForwardedRequest } from '../../../node/api/http/incoming.ts'
import { createRouter, type Router } from '../../../node/api/http/router.ts'
import { createLogins } from '../../../node/api/logins/logins.ts'
import { createOperations } from '../../../node/api/operations/operations.ts'
import type { Clock } from '../../../node/async/clock.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { DIALECTS } from '../../../node/dialects/dialects.ts'
import { loadDefinitions } from '../../../node/dialects/kubernetes/schema/definitions.ts'
import { createPeerApi } from '../../../node/peers/peer-api.ts'
import { expandGroup } from '../../../scheduler/apply/group.ts'
import { type Command, PROTOCOL, type State } from '../../../scheduler/index.ts'
import { allObjects } from '../../../scheduler/state/object-table.ts'
import { CASES, type Case, type Sent } from '../../harness/api/multi-write-requests.ts'
import { engineWithImage } from '../../unit/dialects/docker/cluster.ts'
import type { Check } from '../checkers/checker.ts'
import { Scenario } from '../scenario.ts'
import type { Machine } from '../world/machine.ts'

const MACHINES = 3
/** The number of kills per request, spread evenly over its messages. */
const KILLS = 3
/** The request timeout is long, because handlers also wait for pods and for a leader. */
const REQUEST_TIMEOUT_MS = 20_000
const STEP_MS = 5

/**
 * Returns the state as if all members spoke `protocol`. This is faked, because a cluster no longer admits members of
 * protocol 3.
 */
const withProtocol = (state: State, protocol: number): State =>
  protocol === PROTOCOL
    ? state
    : { ...state, nodes: new Map([...state.nodes].map(([id, node]) => [id, { ...node, protocol }])) }

const apiOf = (
  machine: Machine,
  protocol: number,
): { readonly router: Router; readonly dispatch: Dispatch } => {
  const { consensus, vault } = machine.node!
  // Freeze the monotonic clock, so that long operations never yield to the real event loop, which does not run here.
  const clock: Clock = Object.create(machine.clock, { monotonicMs: { value: () => 0 } })
  const { transport } = machine.program!
  const node = { id: machine.id, name: machine.name, version: 'simulated', runtime: 'fake' } as const
  const gateway = createGateway({
    consensus: { ...consensus, state: () => withProtocol(consensus.state(), protocol) },
    clock: machine.clock,
  })
  let idCount = 0
  const deps = {
    node: { ...node, startedAtMs: 0, dataDirectory: '' },
    gateway,
    consensus,
    vault,
    transport,
    clock,
    log: silentLog,
    engine: engineWithImage(),
    members: () => [],
    note: () => undefined,
    randomId: () => `${machine.id}-${++idCount}`,
  } as unknown as ApiDeps
  const peers = createPeerApi(transport, machine.clock)
  const logins = createLogins({ state: gateway.state, clock, randomId: deps.randomId })
  const requestCounts = () => ({}) as never
  const operationDeps = {
    ...deps,
    gateway,
    peers,
    logins,
    requestCounts,
    survey: async () => ({}) as never,
  }
  const dialectDeps = { ...operationDeps, operations: createOperations(operationDeps) }
  const [first, ...others] = DIALECTS
  const router = createRouter([first(dialectDeps), ...others.map(factory => factory(dialectDeps))])
  const errorReply = createErrorReplies(router)
  const dispatch = createDispatch({
    router,
    errorReply,
    gateway,
    peers,
    node,
    log: silentLog,
    note: deps.note,
  })
  return { router, dispatch }
}

/** Tracks one request: counts the cluster's Raft messages, and collects the request's committed commands. */
class Watch {
  requestId = ''
  messages = 0
  changes: string[] = []
  /** Called with the number of each message. */
  onMessage: (count: number) => void = () => undefined

  begin(requestId: string, onMessage: Watch['onMessage'] = () => undefined): void {
    Object.assign(this, { requestId, onMessage, messages: 0, changes: [] })
  }

  readonly check: Check = () => ({
    name: 'whole requests',
    sent: () => this.onMessage(++this.messages),
    committed: ({ entry, request, outcome }) => {
      if (request === null || !request.requestId.startsWith(this.requestId)) return
      // A duplicate entry has the outcome of the first one, and changes nothing.
      if (!outcome?.ok || outcome.index !== entry.index) return
      if (request.command.type !== 'cluster/ShareKeys')
        this.changes.push(...expandGroup(request.command).map(({ type }) => type))
    },
  })
}

const CALLER = { role: 'admin', name: 'local', via: null, from: null, namespace: null, grants: [] } as const

/**
 * Returns a function that sends the request. Loads modules and the schema first, because virtual time would not wait
 * for real I/O.
 */
const prepare = async (
  machine: Machine,
  requestId: string,
  sent: Sent,
  protocol: number,
): Promise<() => Promise<number>> => {
  const [method, target, body, headers = {}] = sent
  const [path = '', query] = target.replace('/nodes/ash', '/nodes/n3').split('?')
  const parameters = Object.fromEntries(
    [...new URLSearchParams(query)].map(([name, value]) => [name, [value]]),
  )
  const content = async function* () {
    if (body !== undefined) yield Buffer.from(JSON.stringify(body))
  }
  const forwarded = buildForwardedRequest(
    {
      method,
      path,
      parameters,
      headers: { accept: 'application/json', 'content-type': 'application/json', ...headers },
      caller: CALLER,
      requestId,
      signal: new AbortController().signal,
      content: content(),
    },
    machine.clock,
  )
  // Treat the request as sent directly to this node.
  const request = { ...forwarded, isForwarded: false }
  const { router, dispatch } = apiOf(machine, protocol)
  await Promise.all([router.match(request), loadDefinitions()])
  return async () => (await dispatch(request)).status
}

/** Advances virtual time in small steps, because reading the body takes iterations of the real event loop. */
const until = async ({ world }: Scenario, isDone: () => boolean): Promise<void> => {
  const endMs = world.timeline.nowMs() + REQUEST_TIMEOUT_MS
  while (world.timeline.nowMs() < endMs && !(await world.run(world.timeline.nowMs() + STEP_MS, isDone)))
    await new Promise(resolve => setImmediate(resolve))
}

/** Undoes everything that the requests have created or changed. */
const clear = async (scenario: Scenario): Promise<void> => {
  const leader = scenario.leader()!
  const state = leader.node!.consensus.state()
  const atMs = leader.clock.wallMs()
  const commands: Command[] = [
    ...[...state.workloads.keys()].map(name => ({ type: 'workload/Remove', name, atMs }) as const),
    ...[...allObjects(state).keys()].map(
      key => ({ type: 'object/Remove', key, checkIndex: null, atMs }) as const,
    ),
    ...[...state.tokens.values()]
      .filter(({ name, revoked }) => name !== undefined && !revoked)
      .map(({ id }) => ({ type: 'token/Revoke', id, atMs }) as const),
    ...[...state.nodes.keys()].map(id => ({ type: 'node/Activate', id, atMs }) as const),
    ...[...state.nodes.keys()].map(id => ({ type: 'node/Set', id, labels: { disk: null }, atMs }) as const),
  ]
  for (const command of commands) await scenario.answer(scenario.submit(leader, command))
  await scenario.until('all pods are removed', () => state.pods.size === 0)
}

/**
 * Returns the requests that a kill left partially applied. `protocol` is the members' protocol version as the API sees
 * it.
 */
const findPartialRequests = async (
  cases: Readonly<Record<string, Case>>,
  protocol: number,
): Promise<readonly string[]> => {
  const watch = new Watch()
  // The API looks up images only on nodes with a container engine.
  const facts = { runtime: 'docker' } as const
  const scenario = await Scenario.start(MACHINES, [], { checks: [watch.check], facts })
  const { world } = scenario
  let runCount = 0

  /**
   * `killAt` is the number of the message after which the receiving node or the leader dies. With null, no node dies.
   */
  const run = async (name: string, { before, request }: Case, killAt: number | null) => {
    const id = `request-${++runCount}`
    const receiver = world.machines[runCount % MACHINES]!
    let status: number | null = null
    const onResponse = (found: number) => {
      status = found
    }
    for (const [at, sent] of before.entries()) {
      status = null
      void (await prepare(receiver, `${id}-before-${at}`, sent, protocol))().then(onResponse)
      await until(scenario, () => status !== null)
      assert.ok(status !== null && status < 300, `${name}: ${sent[1]} returns ${status}`)
    }
    await scenario.pass(1_000)
    const victim = runCount % 2 === 0 ? scenario.leader()! : receiver
    const send = await prepare(receiver, `${id}-it`, request, protocol)
    watch.begin(`${id}-it`, count => {
      if (count === killAt) world.timeline.plan(0, () => world.kill(victim))
    })
    status = null
    void send().then(onResponse, () => undefined)
    await until(scenario, () => status !== null || receiver.program === null)
    const { messages } = watch
    watch.onMessage = () => undefined
    // The kill may be the next event.
    await scenario.pass(1)
    scenario.revive(victim)
    await scenario.until('all nodes are ready', () =>
      world.machines.every(({ node }) => node?.isReady() === true),
    )
    await scenario.until('there is a leader', () => scenario.leader() !== null)
    await scenario.pass(2_000)
    const changes = [...watch.changes]
    await clear(scenario)
    return { status, messages, changes }
  }

  const parts: string[] = []
  for (const [name, one] of Object.entries(cases)) {
    const whole = await run(name, one, null)
    assert.ok(whole.status !== null && whole.status < 300, `${name} returns ${whole.status}`)
    assert.ok(whole.changes.length > 1, `${name} writes several times`)
    for (let kill = 0; kill < KILLS; kill++) {
      const { changes } = await run(name, one, 1 + Math.floor((kill * whole.messages) / KILLS))
      if (changes.length > 0 && String(changes) !== String(whole.changes))
        parts.push(`${name}: ${changes} of ${whole.changes}`)
    }
  }
  return parts
}

test('a request is atomic, even with a kill -9 between any two of its messages', async () => {
  assert.equal(await findPartialRequests(CASES, PROTOCOL), [])
})

test('control: with a member on protocol 3, the same kills leave partial changes', async () => {
  const some = Object.fromEntries(Object.entries(CASES).slice(0, 3))
  assert.ok(
    (await findPartialRequests(some, 3)).length > 0,
    'protocol 3 commits each write as a separate entry',
  )
})

test.run()
