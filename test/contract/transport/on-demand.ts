/**
 * The transport contract for peers without a persistent connection: they are dialled on demand, and the same admission
 * rules apply.
 */
import * as assert from 'uvu/assert'
import { firstOf } from '../../../node/transport/transport.ts'
import { CALL, failureOf, hasEvent, introduce, mesh, type Story, until } from './world.ts'

export const onDemandPeers = (story: Story): void => {
  story('a peer that is not persistent is dialled for a message', async ({ open }) => {
    const [ash, oak, elm] = [await open('ash'), await open('oak'), await open('elm')]
    for (const peer of [ash, oak, elm])
      peer.setPersistentPeers(new Set(peer === elm ? [] : [ash.self, oak.self]))
    introduce(ash, oak, elm)
    await until(
      'the persistent peers to connect',
      () => ash.connected().has(oak.self) && oak.connected().has(ash.self),
    )
    await new Promise(resolve => setTimeout(resolve, 300))
    assert.is(elm.connected().size, 0)
    assert.is(ash.missing().size + elm.missing().size, 0)
    assert.equal(ash.near(), new Set([oak.self]))

    assert.ok(ash.send(elm.self, 'raft', 'hello'))
    await until('the message', () => elm.heard.length === 1)
    elm.onCall('api', async function* ({ from }) {
      yield ['you are', from]
    })
    assert.equal(await firstOf(oak.call(elm.self, 'api', 'who am I?', CALL)), ['you are', oak.self])
    assert.ok(elm.connected().has(ash.self) && elm.connected().has(oak.self))
    assert.equal(elm.near(), new Set(), 'on-demand connections are not listed as near')
  })

  story('a peer that becomes persistent is connected without a message', async ({ open }) => {
    const [ash, oak] = [await open('ash'), await open('oak')]
    for (const peer of [ash, oak]) peer.setPersistentPeers(new Set())
    introduce(ash, oak)
    assert.equal(ash.missing(), new Set())
    ash.setPersistentPeers(null)
    assert.equal(ash.missing(), new Set([oak.self]))
    await until('the connection', () => ash.connected().size === 1 && oak.connected().size === 1)
    assert.equal(ash.missing(), new Set())
  })

  story('a message to a dead peer that is not persistent reports the refused dial', async ({ open }) => {
    const [ash, oak] = [await open('ash'), await open('oak')]
    await mesh(ash, oak)
    ash.setPersistentPeers(new Set())
    await oak.stop()
    await until('the disconnect', () => hasEvent(ash, 'disconnected', oak, 'closed'))
    await until('the refused dial', () => hasEvent(ash, 'disconnected', oak, 'refused'))
    assert.is((await failureOf(ash.call(oak.self, 'api', null, CALL))).code, 'E_UNREACHABLE')
  })

  story('a non-member is rejected even without persistent peers', async ({ open }) => {
    const [ash, oak, thief] = [await open('ash'), await open('oak'), await open('thief')]
    for (const peer of [ash, oak]) peer.setPersistentPeers(new Set())
    introduce(ash, oak)
    thief.admit(new Set([ash.self, thief.self]))
    thief.setAddresses(ash.self, ash.addresses())
    thief.send(ash.self, 'raft', 'let me in')
    assert.is((await failureOf(thief.call(ash.self, 'api', null, { timeoutMs: 500 }))).code.slice(0, 2), 'E_')
    assert.equal(ash.heard, [])
    assert.is(ash.connected().size, 0)
  })
}
