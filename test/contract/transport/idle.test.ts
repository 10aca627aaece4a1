/** Idle timeouts of real connections, on an accelerated clock. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { generateIdentity } from '../../../node/transport/identity.ts'
import { IDLE_MS_MAX } from '../../../node/transport/idle.ts'
import { createLibp2pTransport } from '../../../node/transport/libp2p.ts'
import { fastClock, hasEvent, mesh, type Peer, until, withRecording } from './world.ts'

const story = suite('idle connections')
let closing: (() => Promise<void>)[] = []
story.after.each(async () => {
  await Promise.all(closing.map(close => close()))
  closing = []
})

const open = async (): Promise<Peer> => {
  const { privateKey } = await generateIdentity()
  const peer = withRecording(
    await createLibp2pTransport({ privateKey, listen: '127.0.0.1:0', clock: fastClock, log: silentLog }),
  )
  await peer.start()
  closing.push(() => peer.stop())
  return peer
}

const sleep = (ms: number): Promise<void> => new Promise(resolve => fastClock.after(ms, resolve))

story('an idle connection closes on both sides, and opens again for the next message', async () => {
  const [ash, oak] = [await open(), await open()]
  await mesh(ash, oak)
  for (const peer of [ash, oak]) peer.setPersistentPeers(new Set())
  await until('the idle connection to close', () => ash.connected().size === 0 && oak.connected().size === 0)
  assert.ok(hasEvent(ash, 'disconnected', oak, 'idle') && hasEvent(oak, 'disconnected', ash, 'idle'))
  await sleep(IDLE_MS_MAX)
  assert.is(ash.connected().size, 0, 'the connection stays closed')
  assert.ok(ash.send(oak.self, 'raft', 'again'))
  await until('the message', () => oak.heard.length === 1)
})

story('a connection stays open while it is in use, or persistent for one side', async () => {
  const [ash, oak, elm] = [await open(), await open(), await open()]
  await mesh(ash, oak, elm)
  ash.setPersistentPeers(new Set([elm.self]))
  for (const peer of [oak, elm]) peer.setPersistentPeers(new Set())
  oak.onCall('api', async function* ({ signal }) {
    yield 'a long story'
    await new Promise<void>(resolve => signal.addEventListener('abort', () => resolve()))
  })
  const session = ash.call(oak.self, 'api', null, { timeoutMs: 60_000 })[Symbol.asyncIterator]()
  assert.is((await session.next()).value, 'a long story')
  for (let elapsedMs = 0; elapsedMs < 3 * IDLE_MS_MAX; elapsedMs += 5_000) {
    ash.send(elm.self, 'raft', elapsedMs)
    await sleep(5_000)
  }
  assert.ok(ash.connected().has(oak.self), 'a call is in flight')
  assert.ok(ash.connected().has(elm.self), 'messages are being sent')
  assert.not(oak.connected().has(elm.self), 'the idle connection is closed')
  await session.return?.()
  // Elm has no persistent peers, so without messages its connection would time out together with oak's.
  while (ash.connected().has(oak.self)) {
    ash.send(elm.self, 'raft', 'still')
    await sleep(5_000)
  }
  assert.ok(ash.connected().has(elm.self))
})

story.run()
