import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { lan, type Options } from '../../../gossip/index.ts'
import { member } from './cluster.ts'
import { Driver } from './driver.ts'

const { probeTimeoutMs, probeDeadlineMs } = lan(5)

test('a ping is answered by an ack with the same sequence', () => {
  const driver = new Driver(['b'])
  driver.receives('b', { type: 'ping', sequence: 42, rumors: [] })
  assert.is(driver.sentOf('ack', 'b')[0]?.sequence, 42)
})

test('messages from nodes outside of the roster are ignored', () => {
  const driver = new Driver(['b'])
  driver.receives('unknown', { type: 'ping', sequence: 1, rumors: [] })
  driver.receivesClaim('unknown', member('b', { state: 'suspect' }))
  assert.equal(driver.sent, [])
  assert.is(driver.stateOf('b'), 'alive')
})

test('rumours about nodes outside of the roster are ignored', () => {
  const driver = new Driver(['b'])
  driver.receivesClaim('b', member('ghost'))
  assert.equal(
    driver.swim.members().map(({ id }) => id),
    ['a', 'b'],
  )
})

test('a live node outside of the roster is reported when a member mentions it, not when it announces itself', () => {
  const driver = new Driver(['b'])
  driver.receivesClaim('b', member('new'))
  driver.receivesClaim('b', member('old', { state: 'dead' }))
  driver.receivesClaim('ghost', member('ghost'))
  assert.equal(
    driver.fact('unconfirmed-member').map(({ unconfirmed, by }) => [unconfirmed.id, by]),
    [['new', 'b']],
  )
})

test('a removed member is forgotten, with the rumours about it', () => {
  const driver = new Driver(['b', 'c'])
  driver.step({ type: 'expel', id: 'c' })
  driver.receivesClaim('b', member('c', { incarnation: 9 }))
  assert.equal(
    driver.swim.members().map(({ id }) => id),
    ['a', 'b'],
  )
  assert.equal(driver.fact('member-expelled').length, 1)
})

test('a node that is removed itself sends nothing', () => {
  const driver = new Driver(['b'])
  driver.step({ type: 'expel', id: 'a' })
  driver.clearEffects()
  driver.wait(5_000)
  driver.receives('b', { type: 'ping', sequence: 1, rumors: [] })
  assert.equal(driver.sent, [])
  assert.is(driver.swim.status().phase, 'expelled')
})

test('a node refutes a suspicion with a higher incarnation', () => {
  const driver = new Driver(['b'])
  driver.receivesClaim('b', member('a', { state: 'suspect' }))
  assert.is(driver.member('a').incarnation, 2)
  assert.equal(driver.fact('self-refuted')[0], {
    type: 'self-refuted',
    claim: 'suspect',
    from: 'b',
    incarnation: 2,
  })
  assert.is(driver.published[0]?.member.incarnation, 2)
  assert.is(driver.sentOf('gossip', 'b')[0]?.rumors[0]?.member.incarnation, 2)
})

test('a running node refutes that it is dead or has left', () => {
  for (const state of ['dead', 'left'] as const) {
    const driver = new Driver(['b'])
    driver.receivesClaim('b', member('a', { state, incarnation: 5 }))
    assert.is(driver.member('a').incarnation, 6)
    assert.is(driver.stateOf('a'), 'alive')
  }
})

test('a restarted node exceeds the incarnation that others remember', () => {
  const driver = new Driver(['b'])
  driver.receivesClaim('b', member('a', { incarnation: 8, addresses: ['old:1'] }), 'a')
  assert.is(driver.member('a').incarnation, 9)
  assert.equal(driver.member('a').addresses, ['a:7701'])
})

test('a restarted member is sent its old incarnation', () => {
  const driver = new Driver(['b'])
  driver.receivesClaim('b', member('b', { incarnation: 8 }))
  driver.clearEffects()
  driver.receivesClaim('b', member('b', { incarnation: 1, addresses: ['new:1'] }))
  assert.is(driver.sentOf('gossip', 'b')[0]?.rumors[0]?.member.incarnation, 8)
})

test('an outdated claim is answered without a higher incarnation', () => {
  const driver = new Driver(['b'])
  driver.step({ type: 'setMetadata', metadata: { zone: 'x' } })
  driver.clearEffects()
  driver.receivesClaim('b', member('a', { state: 'dead', incarnation: 1 }))
  assert.is(driver.member('a').incarnation, 2)
  assert.is(driver.sentOf('gossip', 'b').length, 1)
})

test("only a change of a node's addresses or metadata raises its incarnation", () => {
  const driver = new Driver(['b'])
  driver.step({ type: 'setAddresses', addresses: ['a:7701'] })
  assert.is(driver.member('a').incarnation, 1)
  driver.step({ type: 'setAddresses', addresses: ['a:9999'] })
  assert.is(driver.member('a').incarnation, 2)
  assert.equal(driver.published[0]?.member.addresses, ['a:9999'])
})

test('newer addresses of a member replace the old ones', () => {
  const driver = new Driver(['b', 'c'])
  driver.receivesClaim('c', member('b', { incarnation: 2, addresses: ['moved:1'] }), 'b')
  assert.equal(driver.fact('member-changed')[0]?.member.addresses, ['moved:1'])
})

test('indirect probes are sent after a direct probe times out', () => {
  const driver = new Driver(['b', 'c', 'd', 'e', 'f', 'g', 'h', 'i'])
  driver.step({ type: 'peerDisconnected', id: 'b' })
  assert.is(driver.sentOf('ping', 'b').length, 1)
  driver.wait(probeTimeoutMs - 1)
  assert.is(driver.sentOf('ping-request').filter(({ target }) => target === 'b').length, 0)
  driver.wait(1)
  assert.is(driver.sentOf('ping-request').filter(({ target }) => target === 'b').length, 5)
})

test('a member that answers through a helper is not suspect', () => {
  const driver = new Driver(['b', 'c', 'd'])
  driver.step({ type: 'peerDisconnected', id: 'b' })
  const sequence = driver.sentOf('ping', 'b')[0]!.sequence
  driver.wait(probeTimeoutMs)
  driver.receives('c', { type: 'ack', sequence, rumors: [] })
  driver.wait(probeDeadlineMs - probeTimeoutMs)
  assert.is(driver.stateOf('b'), 'alive')
})

test('an ack from a node that is not a helper of the probe has no effect', () => {
  const driver = new Driver(['b', 'c', 'd', 'e', 'f', 'g', 'h', 'i'])
  driver.step({ type: 'peerDisconnected', id: 'b' })
  const sequence = driver.sentOf('ping', 'b')[0]!.sequence
  driver.receives('c', { type: 'ack', sequence, rumors: [] })
  driver.wait(probeDeadlineMs)
  assert.is(driver.stateOf('b'), 'suspect')
})

test('a helper relays the ack of the target', () => {
  const driver = new Driver(['b', 'c'])
  driver.receives('b', { type: 'ping-request', sequence: 77, target: 'c', rumors: [] })
  const sequence = driver.sentOf('ping', 'c')[0]!.sequence
  driver.receives('c', { type: 'ack', sequence, rumors: [] })
  assert.is(driver.sentOf('ack', 'b')[0]?.sequence, 77)
})

test('a helper sends a nack when the target does not answer', () => {
  const driver = new Driver(['b', 'c'])
  driver.receives('b', { type: 'ping-request', sequence: 77, target: 'c', rumors: [] })
  driver.wait(160)
  assert.is(driver.sentOf('nack', 'b')[0]?.sequence, 77)
})

test('a refused connection and nacks of all helpers end a probe at once', () => {
  const driver = new Driver(['b', 'c', 'd'])
  driver.step({ type: 'peerUnreachable', id: 'b' })
  const sequence = driver.sentOf('ping', 'b')[0]!.sequence
  assert.is(driver.sentOf('ping-request').length, 2)
  driver.receives('c', { type: 'nack', sequence, rumors: [] })
  assert.is(driver.stateOf('b'), 'alive')
  driver.receives('d', { type: 'nack', sequence, rumors: [] })
  assert.is(driver.stateOf('b'), 'suspect')
  assert.equal(driver.confirmedBy('b'), ['a'])
})

test('a closed connection alone causes no suspicion', () => {
  const driver = new Driver(['b', 'c'])
  driver.step({ type: 'peerDisconnected', id: 'b' })
  assert.is(driver.stateOf('b'), 'alive')
  assert.is(driver.sentOf('ping', 'b').length, 1)
})

test('a probe that no helper responds to lowers the local health', () => {
  const driver = new Driver(['b', 'c', 'd'])
  driver.step({ type: 'peerDisconnected', id: 'b' })
  driver.wait(probeDeadlineMs)
  assert.ok(driver.swim.status().awareness > 0)
})

test('the next ping notifies a suspect of the suspicion', () => {
  const driver = new Driver(['b', 'c'])
  driver.receivesClaim('c', member('b', { state: 'suspect' }))
  const ping = driver.sentOf('ping', 'b')[0]
  assert.is(ping?.rumors[0]?.member.state, 'suspect')
  assert.is(ping?.rumors[0]?.by, 'c')
})

test('a dead member that sends a message is notified of its death, so that it can refute', () => {
  const driver = new Driver(['b'])
  driver.wait(6_000)
  assert.is(driver.stateOf('b'), 'dead')
  driver.clearEffects()
  driver.receives('b', { type: 'gossip', rumors: [] })
  assert.is(driver.sentOf('gossip', 'b')[0]?.rumors[0]?.member.state, 'dead')
  driver.receivesClaim('b', member('b', { incarnation: 2 }))
  assert.is(driver.stateOf('b'), 'alive')
})

test('an accusation counts once for each accuser, and only if it is the sender', () => {
  const driver = new Driver(['b', 'c', 'd', 'e'])
  driver.receivesClaim('c', member('b', { state: 'suspect' }), 'd')
  assert.equal(driver.confirmedBy('b'), [])
  driver.receivesClaim('c', member('b', { state: 'suspect' }))
  driver.receivesClaim('c', member('b', { state: 'suspect' }))
  assert.equal(driver.confirmedBy('b'), ['c'])
  driver.step({
    type: 'rumorReceived',
    from: 'd',
    rumor: { member: member('b', { state: 'suspect' }), by: 'd' },
  })
  assert.equal(driver.confirmedBy('b'), ['c', 'd'])
})

test('a single accuser cannot make a healthy member dead', () => {
  for (const state of ['suspect', 'dead', 'left'] as const) {
    const driver = new Driver(['b', 'c', 'd', 'e'])
    for (let round = 0; round < 100; round++) {
      driver.receivesClaim('c', member('b', { state }))
      driver.receives('b', { type: 'gossip', rumors: [] })
      driver.wait(100)
    }
    assert.is(driver.stateOf('b'), 'suspect', `after ${state}`)
    driver.receivesClaim('b', member('b', { incarnation: 2 }))
    assert.is(driver.stateOf('b'), 'alive', `after ${state}`)
  }
})

test('a member that announces its own leave is marked as left at once', () => {
  const driver = new Driver(['b', 'c'])
  driver.receivesClaim('b', member('b', { state: 'left' }))
  assert.is(driver.stateOf('b'), 'left')
  assert.equal(driver.fact('member-left').length, 1)
})

test('a leave reported by another member starts a suspicion', () => {
  const driver = new Driver(['b', 'c'])
  driver.receivesClaim('c', member('b', { state: 'left' }), 'b')
  assert.is(driver.stateOf('b'), 'suspect')
  driver.wait(5_000)
  assert.is(driver.stateOf('b'), 'left')
})

test('a member that is dead or has left returns only with a higher incarnation', () => {
  const driver = new Driver(['b', 'c'])
  driver.receivesClaim('b', member('b', { state: 'left' }))
  driver.receivesClaim('b', member('b'))
  assert.is(driver.stateOf('b'), 'left')
  driver.receivesClaim('b', member('b', { incarnation: 2 }))
  assert.is(driver.stateOf('b'), 'alive')
  assert.is(driver.fact('member-alive')[0]?.before, 'left')
})

test('an outdated deadline is harmless after a refutation', () => {
  const driver = new Driver(['b', 'c'])
  driver.receivesClaim('c', member('b', { state: 'suspect' }))
  driver.receivesClaim('b', member('b', { incarnation: 2 }))
  const sequence = driver.sentOf('ping', 'b')[0]!.sequence
  driver.receives('b', { type: 'ack', sequence, rumors: [] })
  driver.step({
    type: 'timerFired',
    timer: { type: 'suspicion-deadline', id: 'b', incarnation: 1, token: 0, dueMs: driver.nowMs },
  })
  assert.is(driver.stateOf('b'), 'alive')
})

test('after a stall a suspicion is extended once', () => {
  const driver = new Driver(['b', 'c', 'd', 'e'])
  driver.receivesClaim('c', member('b', { state: 'suspect' }))
  driver.freeze(10_000)
  driver.wait(100)
  assert.is(driver.stateOf('b'), 'suspect')
  assert.is(driver.fact('stalled').length, 1)
  driver.receivesClaim('b', member('b', { incarnation: 2 }))
  assert.is(driver.stateOf('b'), 'alive')
})

test('after a stall a probe is extended once', () => {
  const driver = new Driver(['b', 'c'])
  driver.step({ type: 'peerDisconnected', id: 'b' })
  const sequence = driver.sentOf('ping', 'b')[0]!.sequence
  driver.freeze(10_000)
  driver.wait(50)
  assert.is(driver.stateOf('b'), 'alive')
  driver.receives('b', { type: 'ack', sequence, rumors: [] })
  driver.wait(150)
  assert.is(driver.stateOf('b'), 'alive')
})

test('a helper whose connection to the target is refused only sends a nack', () => {
  const driver = new Driver(['b', 'c', 'd'])
  driver.receives('c', { type: 'ping-request', sequence: 7, target: 'b', rumors: [] })
  driver.step({ type: 'peerUnreachable', id: 'b' })
  assert.equal(
    driver.sent.map(({ to, message }) => `${message.type} to ${to}`),
    ['ping to b', 'nack to c'],
  )
})

test('refused connections of own probes start no further probes', () => {
  const driver = new Driver(['b'])
  for (let refusal = 0; refusal < 50; refusal++) driver.step({ type: 'peerUnreachable', id: 'b' })
  assert.is(driver.stateOf('b'), 'suspect')
  assert.is(driver.sentOf('ping', 'b').length, 1)
})

test('a node that leaves announces it directly and by pub/sub, and answers nothing afterwards', () => {
  const driver = new Driver(['b', 'c'])
  driver.step({ type: 'leave' })
  assert.equal(driver.sent.map(({ to }) => to).sort(), ['b', 'c'])
  assert.is(driver.published[0]?.member.state, 'left')
  driver.clearEffects()
  driver.receivesClaim('b', member('a', { state: 'left' }))
  driver.wait(2_000)
  assert.equal(driver.sent, [])
})

test('a node that left returns with a higher incarnation', () => {
  const driver = new Driver(['b'])
  driver.step({ type: 'leave' })
  driver.step({ type: 'start' })
  assert.is(driver.member('a').incarnation, 2)
  assert.is(driver.stateOf('a'), 'alive')
})

test('a joining node asks known members for their full state until one answers', () => {
  const driver = new Driver([])
  driver.step({ type: 'join', members: [member('b'), member('c')] })
  assert.is(driver.sentOf('sync').length, 2)
  assert.not(driver.swim.status().hasJoined)
  driver.receives('b', {
    type: 'sync',
    wantsReply: false,
    rumors: [{ member: member('c', { incarnation: 4 }), by: 'c' }],
  })
  assert.ok(driver.swim.status().hasJoined)
  assert.is(driver.member('c').incarnation, 4)
})

test('a sync is answered with the whole view, starting with the sender', () => {
  const driver = new Driver(['b', 'c'])
  driver.receives('b', { type: 'sync', wantsReply: true, rumors: [] })
  const reply = driver.sentOf('sync', 'b')[0]
  assert.not(reply?.wantsReply)
  assert.equal(
    reply?.rumors.map(rumor => rumor.member.id),
    ['b', 'a', 'c'],
  )
})

test('a node syncs with a dead member periodically, and at once when that member connects', () => {
  const driver = new Driver(['b'])
  driver.wait(6_000)
  driver.clearEffects()
  driver.wait(2_500)
  assert.ok(driver.sentOf('sync', 'b').length >= 1)
  driver.clearEffects()
  driver.step({ type: 'peerConnected', id: 'b' })
  assert.is(driver.sentOf('sync', 'b').length, 1)
})

test('a member from the roster is alive, and its own first claim overrides that', () => {
  const driver = new Driver(['b'])
  driver.step({ type: 'admit', id: 'z', addresses: ['z:1'], metadata: {} })
  assert.is(driver.member('z').incarnation, 0)
  driver.receivesClaim('z', member('z', { addresses: ['z:2'] }))
  assert.equal(driver.member('z').addresses, ['z:2'])
  driver.step({ type: 'admit', id: 'z', addresses: ['z:1'], metadata: {} })
  assert.equal(driver.member('z').addresses, ['z:2'])
})

test('new options apply to later probes, and invalid options throw', () => {
  const deathsWith = (options: Options | null): number => {
    const driver = new Driver(['b'])
    if (options !== null) driver.step({ type: 'setOptions', options })
    driver.wait(2_000)
    return driver.fact('member-dead').length
  }
  assert.is(deathsWith(null), 1)
  assert.is(deathsWith({ ...lan(5), suspicionMinMs: 5_000, suspicionMaxMs: 5_000 }), 0)
  assert.throws(() => deathsWith({ ...lan(5), suspicionMinMs: Number.NaN }), /suspicionMinMs/)
})

test.run()
