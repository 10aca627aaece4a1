/** Sessions with a container on another node: two nodes, one of which runs the pod. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../node/async/clock.ts'
import { Failure } from '../../node/diagnostics/errors.ts'
import { silentLog } from '../../node/diagnostics/log.ts'
import { createOpenSession, type OpenSession } from '../../node/peers/session-open.ts'
import { FRAME_BYTES_MAX, type Frame, type SessionRequest } from '../../node/runtime/session.ts'
import { doneScript, type Script, scriptedSession } from '../../node/runtime/sessions/scripted-session.ts'
import { generateIdentity } from '../../node/transport/identity.ts'
import { createLibp2pTransport } from '../../node/transport/libp2p.ts'
import { memoryNetwork } from '../../node/transport/memory/memory.ts'
import type { Transport } from '../../node/transport/transport.ts'
import type { NodeId, PodId } from '../../scheduler/index.ts'
import { apiWorld, spec } from '../harness/api/world.ts'
import { failureFrom } from './runtime-suite.ts'
import { drain, execRequest } from './session-suite.ts'
import { mesh, withRecording } from './transport/world.ts'

const clock = systemClock()
const { signal: never } = new AbortController()
let running: Transport[] = []

type MakeTransport = () => Promise<Transport>

/** Starts two nodes: `near` runs the pod, and `far` does not. */
const twoNodes = async (make: MakeTransport, script: Script) => {
  const world = apiWorld(['ash', 'birch'])
  world.apply(spec('web'))
  world.settle()
  const { log } = world
  const [pod] = [...log.state.pods.values()]
  if (pod === undefined) throw new Error('no pod was placed')
  const opened: SessionRequest[] = []
  const peers = new Map<string, Transport>()
  const join = async (self: NodeId) => {
    const transport = withRecording(await make())
    peers.set(self, transport)
    const openLocal: OpenSession = async (request, { signal }) => {
      opened.push(request)
      if (request.container === 'none') throw new Failure('E_NOT_FOUND', 'no such container')
      return scriptedSession(script, signal)
    }
    const open = createOpenSession({
      self,
      state: () => log.state,
      transport: {
        onOpen: acceptor => transport.onOpen(acceptor),
        open: (to, request, options) => transport.open(peers.get(to)?.self ?? to, request, options),
      },
      openLocal,
      clock,
    })
    await transport.start()
    return { transport, open }
  }
  const near = await join(pod.node)
  const far = await join([...log.state.nodes.keys()].find(id => id !== pod.node) as NodeId)
  running = [near.transport, far.transport]
  await mesh(near.transport, far.transport)
  const request = (changes: Partial<SessionRequest> = {}) =>
    ({ ...execRequest(['cat'], { user: 'app' }), pod: pod.id, ...changes }) as SessionRequest
  return { near, far, log, pod, opened, request }
}

const echo: Script = async function* (input) {
  for await (const frame of input) {
    yield frame.type === 'data' ? { ...frame, stream: 'stdout' } : frame
    if (frame.type === 'end') break
  }
  yield { type: 'exit', code: 3 }
}

/** Builds the same suite for each transport. */
const defineSuite = (name: string, make: MakeTransport) => {
  const test = suite(`remote sessions, ${name}`)
  test.after.each(async () => {
    for (const transport of running) await transport.stop()
  })

  test('frames of every type pass in both directions, and the request arrives unchanged', async () => {
    const { far, opened, request } = await twoNodes(make, echo)
    const session = await far.open(request(), { signal: never })
    const received = drain(session)
    const frames: Frame[] = [
      { type: 'resize', columns: 80, rows: 24 },
      { type: 'data', stream: 'stdin', bytes: Uint8Array.of(0, 255, 10) },
      { type: 'end', stream: 'stdin' },
    ]
    for (const frame of frames) await session.write(frame)
    assert.equal(JSON.parse(JSON.stringify((await received).frames)), [
      frames[0],
      { type: 'data', stream: 'stdout', bytes: { type: 'Buffer', data: [0, 255, 10] } },
      frames[2],
      { type: 'exit', code: 3 },
    ])
    assert.equal(opened, [request()])
  })

  test('signals and pauses reach the node of the container', async () => {
    const { far, pod, opened } = await twoNodes(make, doneScript)
    const target = { pod: pod.id, container: 'main' }
    const requests: readonly SessionRequest[] = [
      { ...target, type: 'signal', signal: 'HUP' },
      { ...target, type: 'pause' },
      { ...target, type: 'unpause' },
    ]
    for (const request of requests) {
      const { frames } = await drain(await far.open(request, { signal: never }))
      assert.equal(frames, [{ type: 'exit', code: 0 }], request.type)
    }
    assert.equal(opened, requests)
  })

  test('an error of the remote node arrives unchanged', async () => {
    const { far, request } = await twoNodes(make, echo)
    const failure = await failureFrom(far.open(request({ container: 'none' }), { signal: never }))
    assert.equal([failure.code, failure.message], ['E_NOT_FOUND', 'no such container'])
    const unknown = await failureFrom(far.open(request({ pod: 'gone' as PodId }), { signal: never }))
    assert.is(unknown.code, 'E_NOT_FOUND')
  })

  test('a session whose node dies fails without an exit code', async () => {
    const { near, far, request } = await twoNodes(make, echo)
    const session = await far.open(request(), { signal: never })
    const received: Frame[] = []
    const reading = failureFrom(
      (async () => {
        for await (const frame of session.frames) {
          received.push(frame)
          void near.transport.stop()
        }
      })(),
    )
    await session.write({ type: 'data', stream: 'stdin', bytes: Uint8Array.of(1) })
    assert.is((await reading).code, 'E_UNREACHABLE')
    assert.equal(
      received.map(({ type }) => type),
      ['data'],
    )
    await session.write({ type: 'end', stream: 'stdin' })
  })

  test('a slow remote reader applies backpressure to the container, and loses no output', async () => {
    const count = 160
    let produced = 0
    const { far, request } = await twoNodes(make, async function* () {
      for (; produced < count; produced++)
        yield { type: 'data', stream: 'stdout', bytes: new Uint8Array(FRAME_BYTES_MAX) }
      yield { type: 'exit', code: 0 }
    })
    const session = await far.open(request(), { signal: never })
    await new Promise(done => setTimeout(done, 200))
    assert.ok(produced < count / 4, `${produced} of ${count} frames were read from the container`)
    const { stdout, frames } = await drain(session)
    assert.is(stdout.length, count * FRAME_BYTES_MAX)
    assert.equal(frames.at(-1), { type: 'exit', code: 0 })
  })

  test('closing a session aborts it on the node of the container, even while it is idle', async () => {
    const closed = Promise.withResolvers<void>()
    const { far, request } = await twoNodes(make, async function* (_, signal) {
      signal.addEventListener('abort', () => closed.resolve())
      await closed.promise
    })
    const session = await far.open(request(), { signal: never })
    const received = drain(session)
    await session.write({ type: 'end', stream: 'stdin' })
    await new Promise(done => setTimeout(done, 100))
    session.close()
    assert.equal((await received).frames, [])
    await closed.promise
  })

  return test
}

const network = memoryNetwork({ clock, random: Math.random })
let nodeCount = 0
const inMemory = defineSuite('in memory', async () =>
  network.transport({ self: `node-${nodeCount++}`, listen: '127.0.0.1:0', log: silentLog }),
)
const overLibp2p = defineSuite('over libp2p', async () => {
  const { privateKey } = await generateIdentity()
  return createLibp2pTransport({ privateKey, listen: '127.0.0.1:0', clock, log: silentLog })
})

inMemory.run()
overLibp2p.run()
