import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { decode, encode } from '../../../node/encoding/codec.ts'
import { placeCall, serveCall } from '../../../node/transport/calls/calls.ts'
import type { Pipe, PipeSink } from '../../../node/transport/calls/pipe.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const CALLER = { from: 'ash', host: '10.0.0.1' }

/** A msgpack header of five bytes that claims an array of four billion values. */
const BROKEN = Buffer.from([0xdd, 0xff, 0xff, 0xff, 0xff])

const tick = (): Promise<void> => new Promise(resolve => setImmediate(resolve))

/** A pipe whose remote end the test controls. */
const fakePipe = () => {
  const sent: unknown[] = []
  const state = { isEnded: false, isAborted: false, isPaused: false, isFull: false }
  let sink: PipeSink | null = null
  const pipe: Pipe = {
    send(payload) {
      sent.push(decode(payload))
      return !state.isFull
    },
    end: () => {
      state.isEnded = true
    },
    abort: () => {
      state.isAborted = true
    },
    pause: () => {
      state.isPaused = true
    },
    resume: () => {
      state.isPaused = false
    },
    attach: given => {
      sink = given
    },
  }
  return {
    pipe,
    sent,
    state,
    receive: (value: unknown) => sink?.onFrame(encode(value)),
    raw: (bytes: Uint8Array) => sink?.onFrame(bytes),
    drain: () => sink?.onDrain(),
    close: () => sink?.onClose(),
  }
}

const startCall = (remote: ReturnType<typeof fakePipe>) =>
  placeCall({
    clock: virtualClock(),
    open: async () => remote.pipe,
    request: 'ask',
    callee: 'oak',
    options: { timeoutMs: 1_000 },
  })

const codeOf = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'no failure',
    (thrown: unknown) => (thrown as Failure).code,
  )

test('a malformed error frame from a peer becomes E_INTERNAL', async () => {
  for (const [frame, code] of [
    [[1, { code: 'E_CONFLICT', message: 'taken' }], 'E_CONFLICT'],
    [[1, { code: 'toString', message: 'x' }], 'E_INTERNAL'],
    [[1, null], 'E_INTERNAL'],
    [[99], 'E_INTERNAL'],
    ['words', 'E_INTERNAL'],
  ] as const) {
    const remote = fakePipe()
    const next = startCall(remote).next()
    await tick()
    remote.receive(frame)
    assert.is(await codeOf(next), code, JSON.stringify(frame))
  }
})

test('a malformed value aborts the call', async () => {
  const remote = fakePipe()
  const next = startCall(remote).next()
  await tick()
  remote.raw(BROKEN)
  assert.is(await codeOf(next), 'E_INVALID')
  assert.ok(remote.state.isAborted)
})

test('a failure from a peer keeps only facts with plain values', async () => {
  const remote = fakePipe()
  const next = startCall(remote).next()
  await tick()
  remote.receive([1, { code: 'E_BUSY', message: 'm', facts: { a: 1, b: { c: 1 }, d: null } }])
  await next.catch((thrown: Failure) => assert.equal(thrown.facts, { a: 1, d: null }))
})

test('the pipe pauses while too many bytes are unread', async () => {
  const remote = fakePipe()
  const values = startCall(remote)
  const first = values.next()
  await tick()
  for (let count = 0; count < 40; count += 1) remote.receive([0, new Uint8Array(64 * 1024)])
  await first
  assert.ok(remote.state.isPaused)
  for (let count = 0; count < 39; count += 1) await values.next()
  assert.not(remote.state.isPaused)
})

test('a pipe that opens after the call was cancelled is closed', async () => {
  const clock = virtualClock()
  const opening = Promise.withResolvers<Pipe>()
  const values = placeCall({
    clock,
    open: () => opening.promise,
    request: 1,
    callee: 'oak',
    options: { timeoutMs: 50 },
  })
  const code = codeOf(values.next())
  clock.advance(51)
  assert.is(await code, 'E_TIMEOUT')
  const remote = fakePipe()
  opening.resolve(remote.pipe)
  await tick()
  assert.ok(remote.state.isAborted)
  assert.equal(remote.sent, [])
})

test('a responder waits while the pipe is full', async () => {
  const remote = fakePipe()
  remote.state.isFull = true
  serveCall(
    remote.pipe,
    CALLER,
    async function* () {
      yield 1
      yield 2
    },
    { onMalformed: () => {} },
  )
  remote.receive(null)
  await tick()
  assert.equal(remote.sent, [[0, 1]])
  remote.state.isFull = false
  remote.drain()
  await tick()
  assert.equal(remote.sent, [[0, 1], [0, 2], [2]])
  assert.ok(remote.state.isEnded)
})

test('a second request frame or a malformed request aborts the call and is reported', async () => {
  const reasons: string[] = []
  const on = { onMalformed: (reason: string) => reasons.push(reason) }
  let aborted = false
  const twice = fakePipe()
  serveCall(
    twice.pipe,
    CALLER,
    async function* ({ signal }) {
      signal.addEventListener('abort', () => {
        aborted = true
      })
      await new Promise(() => {})
      yield 1
    },
    on,
  )
  twice.receive(1)
  await tick()
  twice.receive(2)
  await tick()
  assert.ok(twice.state.isAborted && aborted)
  const broken = fakePipe()
  serveCall(broken.pipe, CALLER, () => assert.unreachable() as never, on)
  broken.raw(BROKEN)
  assert.ok(broken.state.isAborted)
  assert.is(reasons.length, 2)
})

test('a responder that throws synchronously fails the call, not the node', async () => {
  const remote = fakePipe()
  serveCall(
    remote.pipe,
    CALLER,
    () => {
      throw new Failure('E_FORBIDDEN', 'no')
    },
    { onMalformed: () => {} },
  )
  remote.receive(null)
  await tick()
  assert.equal(remote.sent, [[1, { code: 'E_FORBIDDEN', message: 'no', why: null, try: null, facts: {} }]])
})

test.run()
