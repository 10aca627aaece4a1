/** Fuzz targets: the entry points that parse untrusted input. Each must reject malformed input without crashing. */
import * as assert from 'uvu/assert'
import { createAuthenticator } from '../../../node/api/logins/auth.ts'
import { createLogins } from '../../../node/api/logins/logins.ts'
import { readAccountToken } from '../../../node/ca/account-token.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { decode, encode, FRAME_BYTES_MAX } from '../../../node/encoding/codec.ts'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import { serveJoins } from '../../../node/membership/join-service.ts'
import { createToken, parseToken } from '../../../node/membership/token.ts'
import { parseCall } from '../../../node/peers/peer-message.ts'
import { FrameReader, frameOf } from '../../../node/transport/frames.ts'
import type { Responder } from '../../../node/transport/transport.ts'
import type { NodeId, NodeRegistration } from '../../../scheduler/index.ts'
import { fakeLog } from '../../harness/fake-consensus.ts'
import type { Prng } from '../../harness/prng.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'
import { mutateBytes, mutateValue } from './mutate.ts'

export type FuzzTarget = {
  readonly name: string
  /** Feeds one malformed input to the target. Throws or rejects if the input is not rejected cleanly. */
  feed(rng: Prng): void | Promise<void>
}

/** Invalid input must be reported as a `Failure`. Any other exception is a bug. */
const assertCleanRejection = (thrown: unknown): void => {
  if (!(thrown instanceof Failure)) throw thrown
  assert.is.not(thrown.code, 'E_INTERNAL', thrown.message)
}

const attempt = (action: () => unknown): void => {
  try {
    action()
  } catch (thrown) {
    assertCleanRejection(thrown)
  }
}

/** Feeds corrupted frames in chunks of random size. */
export const frameTarget = (messages: readonly unknown[]): FuzzTarget => {
  // The last frame holds arrays nested deeply enough to overflow the stack.
  const frames = [...messages.map(encode), Buffer.alloc(100_000, 0x91)].map(frameOf)
  return {
    name: 'frames',
    feed(rng) {
      const frame = frames[Math.floor(rng.random() * frames.length)] as Uint8Array
      const bytes = Buffer.concat([mutateBytes(frame, frames, rng), frame])
      const reader = new FrameReader(
        payload => attempt(() => decode(new Uint8Array(payload))),
        FRAME_BYTES_MAX,
      )
      for (let at = 0; at < bytes.length; ) {
        const end = at + 1 + Math.floor(rng.random() * bytes.length)
        if (!reader.feed(bytes.subarray(at, end))) return
        at = end
      }
    },
  }
}

/** Feeds corrupted tokens to the token parser and to API authentication. */
export const tokenTarget = (): FuzzTarget => {
  const cluster = generateCluster(0)
  const { publicKey } = cluster
  const { state } = fakeLog()
  let nowMs = 0
  const clock = { wallMs: () => nowMs, monotonicMs: () => nowMs, after: () => () => undefined }
  const logins = createLogins({ state: () => state, clock, randomId: () => 'never' })
  const authenticate = createAuthenticator({
    state: () => state,
    clock,
    logins,
    authenticateOthers: ({ token }) => {
      readAccountToken(cluster, token)
      return null
    },
    note: () => undefined,
  })
  const texts = Array.from({ length: 50 }, () => createToken(publicKey).text)
  const bytes = texts.map(text => Buffer.from(text))
  return {
    name: 'tokens',
    feed(rng) {
      const whole = bytes[Math.floor(rng.random() * bytes.length)] as Buffer
      const text = Buffer.from(mutateBytes(whole, bytes, rng)).toString(
        rng.random() < 0.5 ? 'utf8' : 'latin1',
      )
      attempt(() => parseToken(text))
      let isAccepted = true
      try {
        // Advance the clock, so that the rate limit on failed logins does not reject the token first.
        nowMs += 60_000
        void authenticate({ authorization: `Bearer ${text}`, address: '192.0.2.1', path: '/' })
      } catch (thrown) {
        isAccepted = false
        assertCleanRejection(thrown)
      }
      assert.not(isAccepted, 'a corrupted token is never accepted')
    },
  }
}

/** Feeds corrupted join requests from a non-member. The member's log must not change. */
export const joinTarget = (): FuzzTarget => {
  const cluster = generateCluster(0)
  const ledger = fakeLog()
  const clock = virtualClock()
  const facts = {
    id: 'stranger' as NodeId,
    name: 'stranger',
    address: '10.0.0.9',
    peerAddress: '10.0.0.9:7701',
    apiAddress: null,
    labels: { zone: 'eu' },
    capacity: { cpuMillis: 1_000, memoryBytes: 1 },
    runtime: 'process',
    portRange: [20_000, 29_999],
    version: '0.1.0',
  } as const satisfies NodeRegistration
  ledger.commit({
    type: 'cluster/Init',
    atMs: 0,
    cluster,
    node: { ...facts, id: 'member' as NodeId, name: 'member' },
  })
  let responder: Responder | null = null
  serveJoins({
    transport: {
      self: 'member',
      onCall: (_, given) => {
        responder = given
      },
    },
    consensus: ledger.consensus('member'),
    clock,
    log: silentLog,
  })
  const { id: tokenId } = createToken(cluster.publicKey)
  const admit = { type: 'admit', tokenId, facts, requestId: 'r' }
  const recorded = [
    { type: 'hello', nonce: 'bm9uY2U=' },
    { type: 'standing', nonce: 'bm9uY2U=' },
    { ...admit, proof: Buffer.alloc(32, 7).toString('base64') },
  ]
  const before = ledger.state.index
  return {
    name: 'requests to join',
    async feed(rng) {
      const one = recorded[Math.floor(rng.random() * recorded.length)]
      const request = mutateValue(one, recorded, rng)
      // Use a new source address each time, to stay below the per-address rate limit.
      const host = String(Math.floor(rng.random() * 2 ** 32))
      const signal = AbortSignal.abort()
      try {
        const responses = responder?.({ from: 'stranger', host, request, signal })
        for await (const response of responses ?? []) encode(response)
      } catch (thrown) {
        assertCleanRejection(thrown)
      }
      assert.is(ledger.state.index, before, 'an unauthenticated request writes nothing to the log')
    },
  }
}

/** Feeds corrupted node-to-node RPC requests to their parser. */
export const callTarget = (): FuzzTarget => {
  const recorded = [
    { type: 'clock' },
    { type: 'digest' },
    { type: 'logs', pod: 'p', container: null, follow: true, tail: 10 },
    { type: 'upload', id: '1', part: 'body' },
    {
      type: 'forward',
      method: 'PUT',
      path: '/v1.41/containers/web/archive',
      parameters: { path: ['/tmp'] },
      headers: { 'content-type': 'application/x-tar' },
      requestId: 'r',
      caller: { role: 'operator', name: 'token t', from: null, namespace: null, grants: ['copy'] },
      content: Uint8Array.of(0, 255),
      upload: '1',
    },
  ]
  return {
    name: 'calls',
    feed(rng) {
      const one = recorded[Math.floor(rng.random() * recorded.length)]
      attempt(() => parseCall(mutateValue(one, recorded, rng)))
    },
  }
}
