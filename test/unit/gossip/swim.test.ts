import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { lan, type Options } from '../../../gossip/index.ts'
import { member } from './cluster.ts'
import { Table } from './table.ts'

const { probeTimeoutMs, probeDeadlineMs } = lan(5)

test('a ping is answered by an ack with the same sequence', () => {
  const table = new Table(['b'])
  table.receives('b', { type: 'ping', sequence: 42, rumors: [] })
  assert.is(table.sentOf('ack', 'b')[0]?.sequence, 42)
})

test('messages from nodes outside of the roster are ignored', () => {
  const table = new Table(['b'])
  table.receives('unknown', { type: 'ping', sequence: 1, rumors: [] })
  table.hears('unknown', member('b', { state: 'suspect' }))
  assert.equal(table.sent, [])
  assert.is(table.stateOf('b'), 'alive')
})

test('rumours about nodes outside of the roster are ignored', () => {
  const table = new Table(['b'])
  table.hears('b', member('ghost'))
  assert.equal(
    table.swim.members().map(({ id }) => id),
    ['a', 'b'],
  )
})

test('a live node outside of the roster is reported when a member mentions it, not when it announces itself', () => {
  const table = new Table(['b'])
  table.hears('b', member('new'))
  table.hears('b', member('old', { state: 'dead' }))
  table.hears('ghost', member('ghost'))
  assert.equal(
    table.fact('unconfirmed-member').map(({ unconfirmed, by }) => [unconfirmed.id, by]),
    [['new', 'b']],
  )
})

test('a removed member is forgotten, with the rumours about it', () => {
  const table = new Table(['b', 'c'])
  table.say({ type: 'expel', id: 'c' })
  table.hears('b', member('c', { incarnation: 9 }))
  assert.equal(
    table.swim.members().map(({ id }) => id),
    ['a', 'b'],
  )
  assert.equal(table.fact('member-expelled').length, 1)
})

test('a node that is removed itself sends nothing', () => {
  const table = new Table(['b'])
  table.say({ type: 'expel', id: 'a' })
  table.forget()
  table.wait(5_000)
  table.receives('b', { type: 'ping', sequence: 1, rumors: [] })
  assert.equal(table.sent, [])
  assert.is(table.swim.status().phase, 'expelled')
})

test('a node refutes a suspicion with a higher incarnation', () => {
  const table = new Table(['b'])
  table.hears('b', member('a', { state: 'suspect' }))
  assert.is(table.member('a').incarnation, 2)
  assert.equal(table.fact('self-refuted')[0], {
    type: 'self-refuted',
    claim: 'suspect',
    from: 'b',
    incarnation: 2,
  })
  assert.is(table.published[0]?.member.incarnation, 2)
  assert.is(table.sentOf('gossip', 'b')[0]?.rumors[0]?.member.incarnation, 2)
})

test('a running node refutes that it is dead or has left', () => {
  for (const state of ['dead', 'left'] as const) {
    const table = new Table(['b'])
    table.hears('b', member('a', { state, incarnation: 5 }))
    assert.is(table.member('a').incarnation, 6)
    assert.is(table.stateOf('a'), 'alive')
  }
})

test('a restarted node exceeds the incarnation that others remember', () => {
  const table = new Table(['b'])
  table.hears('b', member('a', { incarnation: 8, addresses: ['old:1'] }), 'a')
  assert.is(table.member('a').incarnation, 9)
  assert.equal(table.member('a').addresses, ['a:7701'])
})

test('a restarted member is sent its old incarnation', () => {
  const table = new Table(['b'])
  table.hears('b', member('b', { incarnation: 8 }))
  table.forget()
  table.hears('b', member('b', { incarnation: 1, addresses: ['new:1'] }))
  assert.is(table.sentOf('gossip', 'b')[0]?.rumors[0]?.member.incarnation, 8)
})

test('an outdated claim is answered without a higher incarnation', () => {
  const table = new Table(['b'])
  table.say({ type: 'setMetadata', metadata: { zone: 'x' } })
  table.forget()
  table.hears('b', member('a', { state: 'dead', incarnation: 1 }))
  assert.is(table.member('a').incarnation, 2)
  assert.is(table.sentOf('gossip', 'b').length, 1)
})

test("only a change of a node's addresses or metadata raises its incarnation", () => {
  const table = new Table(['b'])
  table.say({ type: 'setAddresses', addresses: ['a:7701'] })
  assert.is(table.member('a').incarnation, 1)
  table.say({ type: 'setAddresses', addresses: ['a:9999'] })
  assert.is(table.member('a').incarnation, 2)
  assert.equal(table.published[0]?.member.addresses, ['a:9999'])
})

test('newer addresses of a member replace the old ones', () => {
  const table = new Table(['b', 'c'])
  table.hears('c', member('b', { incarnation: 2, addresses: ['moved:1'] }), 'b')
  assert.equal(table.fact('member-changed')[0]?.member.addresses, ['moved:1'])
})

test('indirect probes are sent after a direct probe times out', () => {
  const table = new Table(['b', 'c', 'd', 'e', 'f', 'g', 'h', 'i'])
  table.say({ type: 'peerDisconnected', id: 'b' })
  assert.is(table.sentOf('ping', 'b').length, 1)
  table.wait(probeTimeoutMs - 1)
  assert.is(table.sentOf('ping-request').filter(({ target }) => target === 'b').length, 0)
  table.wait(1)
  assert.is(table.sentOf('ping-request').filter(({ target }) => target === 'b').length, 5)
})

test('a member that answers through a helper is not suspect', () => {
  const table = new Table(['b', 'c', 'd'])
  table.say({ type: 'peerDisconnected', id: 'b' })
  const sequence = table.sentOf('ping', 'b')[0]!.sequence
  table.wait(probeTimeoutMs)
  table.receives('c', { type: 'ack', sequence, rumors: [] })
  table.wait(probeDeadlineMs - probeTimeoutMs)
  assert.is(table.stateOf('b'), 'alive')
})

test('an ack from a node that is not a helper of the probe has no effect', () => {
  const table = new Table(['b', 'c', 'd', 'e', 'f', 'g', 'h', 'i'])
  table.say({ type: 'peerDisconnected', id: 'b' })
  const sequence = table.sentOf('ping', 'b')[0]!.sequence
  table.receives('c', { type: 'ack', sequence, rumors: [] })
  table.wait(probeDeadlineMs)
  assert.is(table.stateOf('b'), 'suspect')
})

test('a helper relays the ack of the target', () => {
  const table = new Table(['b', 'c'])
  table.receives('b', { type: 'ping-request', sequence: 77, target: 'c', rumors: [] })
  const sequence = table.sentOf('ping', 'c')[0]!.sequence
  table.receives('c', { type: 'ack', sequence, rumors: [] })
  assert.is(table.sentOf('ack', 'b')[0]?.sequence, 77)
})

test('a helper sends a nack when the target does not answer', () => {
  const table = new Table(['b', 'c'])
  table.receives('b', { type: 'ping-request', sequence: 77, target: 'c', rumors: [] })
  table.wait(160)
  assert.is(table.sentOf('nack', 'b')[0]?.sequence, 77)
})

test('a refused connection and nacks of all helpers end a probe at once', () => {
  const table = new Table(['b', 'c', 'd'])
  table.say({ type: 'peerUnreachable', id: 'b' })
  const sequence = table.sentOf('ping', 'b')[0]!.sequence
  assert.is(table.sentOf('ping-request').length, 2)
  table.receives('c', { type: 'nack', sequence, rumors: [] })
  assert.is(table.stateOf('b'), 'alive')
  table.receives('d', { type: 'nack', sequence, rumors: [] })
  assert.is(table.stateOf('b'), 'suspect')
  assert.equal(table.confirmedBy('b'), ['a'])
})

test('a closed connection alone causes no suspicion', () => {
  const table = new Table(['b', 'c'])
  table.say({ type: 'peerDisconnected', id: 'b' })
  assert.is(table.stateOf('b'), 'alive')
  assert.is(table.sentOf('ping', 'b').length, 1)
})

test('a probe that no helper responds to lowers the local health', () => {
  const table = new Table(['b', 'c', 'd'])
  table.say({ type: 'peerDisconnected', id: 'b' })
  table.wait(probeDeadlineMs)
  assert.ok(table.swim.status().awareness > 0)
})

test('the next ping notifies a suspect of the suspicion', () => {
  const table = new Table(['b', 'c'])
  table.hears('c', member('b', { state: 'suspect' }))
  const ping = table.sentOf('ping', 'b')[0]
  assert.is(ping?.rumors[0]?.member.state, 'suspect')
  assert.is(ping?.rumors[0]?.by, 'c')
})

test('a dead member that sends a message is notified of its death, so that it can refute', () => {
  const table = new Table(['b'])
  table.wait(6_000)
  assert.is(table.stateOf('b'), 'dead')
  table.forget()
  table.receives('b', { type: 'gossip', rumors: [] })
  assert.is(table.sentOf('gossip', 'b')[0]?.rumors[0]?.member.state, 'dead')
  table.hears('b', member('b', { incarnation: 2 }))
  assert.is(table.stateOf('b'), 'alive')
})

test('an accusation counts once for each accuser, and only if it is the sender', () => {
  const table = new Table(['b', 'c', 'd', 'e'])
  table.hears('c', member('b', { state: 'suspect' }), 'd')
  assert.equal(table.confirmedBy('b'), [])
  table.hears('c', member('b', { state: 'suspect' }))
  table.hears('c', member('b', { state: 'suspect' }))
  assert.equal(table.confirmedBy('b'), ['c'])
  table.say({
    type: 'rumorReceived',
    from: 'd',
    rumor: { member: member('b', { state: 'suspect' }), by: 'd' },
  })
  assert.equal(table.confirmedBy('b'), ['c', 'd'])
})

test('a single accuser cannot make a healthy member dead', () => {
  for (const state of ['suspect', 'dead', 'left'] as const) {
    const table = new Table(['b', 'c', 'd', 'e'])
    for (let round = 0; round < 100; round++) {
      table.hears('c', member('b', { state }))
      table.receives('b', { type: 'gossip', rumors: [] })
      table.wait(100)
    }
    assert.is(table.stateOf('b'), 'suspect', `after ${state}`)
    table.hears('b', member('b', { incarnation: 2 }))
    assert.is(table.stateOf('b'), 'alive', `after ${state}`)
  }
})

test('a member that announces its own leave is marked as left at once', () => {
  const table = new Table(['b', 'c'])
  table.hears('b', member('b', { state: 'left' }))
  assert.is(table.stateOf('b'), 'left')
  assert.equal(table.fact('member-left').length, 1)
})

test('a leave reported by another member starts a suspicion', () => {
  const table = new Table(['b', 'c'])
  table.hears('c', member('b', { state: 'left' }), 'b')
  assert.is(table.stateOf('b'), 'suspect')
  table.wait(5_000)
  assert.is(table.stateOf('b'), 'left')
})

test('a member that is dead or has left returns only with a higher incarnation', () => {
  const table = new Table(['b', 'c'])
  table.hears('b', member('b', { state: 'left' }))
  table.hears('b', member('b'))
  assert.is(table.stateOf('b'), 'left')
  table.hears('b', member('b', { incarnation: 2 }))
  assert.is(table.stateOf('b'), 'alive')
  assert.is(table.fact('member-alive')[0]?.before, 'left')
})

test('an outdated deadline is harmless after a refutation', () => {
  const table = new Table(['b', 'c'])
  table.hears('c', member('b', { state: 'suspect' }))
  table.hears('b', member('b', { incarnation: 2 }))
  const sequence = table.sentOf('ping', 'b')[0]!.sequence
  table.receives('b', { type: 'ack', sequence, rumors: [] })
  table.say({
    type: 'timerFired',
    timer: { type: 'suspicion-deadline', id: 'b', incarnation: 1, token: 0, dueMs: table.nowMs },
  })
  assert.is(table.stateOf('b'), 'alive')
})

test('after a stall a suspicion is extended once', () => {
  const table = new Table(['b', 'c', 'd', 'e'])
  table.hears('c', member('b', { state: 'suspect' }))
  table.freeze(10_000)
  table.wait(100)
  assert.is(table.stateOf('b'), 'suspect')
  assert.is(table.fact('stalled').length, 1)
  table.hears('b', member('b', { incarnation: 2 }))
  assert.is(table.stateOf('b'), 'alive')
})

test('after a stall a probe is extended once', () => {
  const table = new Table(['b', 'c'])
  table.say({ type: 'peerDisconnected', id: 'b' })
  const sequence = table.sentOf('ping', 'b')[0]!.sequence
  table.freeze(10_000)
  table.wait(50)
  assert.is(table.stateOf('b'), 'alive')
  table.receives('b', { type: 'ack', sequence, rumors: [] })
  table.wait(150)
  assert.is(table.stateOf('b'), 'alive')
})

test('a helper whose connection to the target is refused only sends a nack', () => {
  const table = new Table(['b', 'c', 'd'])
  table.receives('c', { type: 'ping-request', sequence: 7, target: 'b', rumors: [] })
  table.say({ type: 'peerUnreachable', id: 'b' })
  assert.equal(
    table.sent.map(({ to, message }) => `${message.type} to ${to}`),
    ['ping to b', 'nack to c'],
  )
})

test('refused connections of own probes start no further probes', () => {
  const table = new Table(['b'])
  for (let refusal = 0; refusal < 50; refusal++) table.say({ type: 'peerUnreachable', id: 'b' })
  assert.is(table.stateOf('b'), 'suspect')
  assert.is(table.sentOf('ping', 'b').length, 1)
})

test('a node that leaves announces it directly and by pub/sub, and answers nothing afterwards', () => {
  const table = new Table(['b', 'c'])
  table.say({ type: 'leave' })
  assert.equal(table.sent.map(({ to }) => to).sort(), ['b', 'c'])
  assert.is(table.published[0]?.member.state, 'left')
  table.forget()
  table.hears('b', member('a', { state: 'left' }))
  table.wait(2_000)
  assert.equal(table.sent, [])
})

test('a node that left returns with a higher incarnation', () => {
  const table = new Table(['b'])
  table.say({ type: 'leave' })
  table.say({ type: 'start' })
  assert.is(table.member('a').incarnation, 2)
  assert.is(table.stateOf('a'), 'alive')
})

test('a joining node asks known members for their full state until one answers', () => {
  const table = new Table([])
  table.say({ type: 'join', members: [member('b'), member('c')] })
  assert.is(table.sentOf('sync').length, 2)
  assert.not(table.swim.status().hasJoined)
  table.receives('b', {
    type: 'sync',
    wantsReply: false,
    rumors: [{ member: member('c', { incarnation: 4 }), by: 'c' }],
  })
  assert.ok(table.swim.status().hasJoined)
  assert.is(table.member('c').incarnation, 4)
})

test('a sync is answered with the whole view, starting with the sender', () => {
  const table = new Table(['b', 'c'])
  table.receives('b', { type: 'sync', wantsReply: true, rumors: [] })
  const reply = table.sentOf('sync', 'b')[0]
  assert.not(reply?.wantsReply)
  assert.equal(
    reply?.rumors.map(rumor => rumor.member.id),
    ['b', 'a', 'c'],
  )
})

test('a node syncs with a dead member periodically, and at once when that member connects', () => {
  const table = new Table(['b'])
  table.wait(6_000)
  table.forget()
  table.wait(2_500)
  assert.ok(table.sentOf('sync', 'b').length >= 1)
  table.forget()
  table.say({ type: 'peerConnected', id: 'b' })
  assert.is(table.sentOf('sync', 'b').length, 1)
})

test('a member from the roster is alive, and its own first claim overrides that', () => {
  const table = new Table(['b'])
  table.say({ type: 'admit', id: 'z', addresses: ['z:1'], metadata: {} })
  assert.is(table.member('z').incarnation, 0)
  table.hears('z', member('z', { addresses: ['z:2'] }))
  assert.equal(table.member('z').addresses, ['z:2'])
  table.say({ type: 'admit', id: 'z', addresses: ['z:1'], metadata: {} })
  assert.equal(table.member('z').addresses, ['z:2'])
})

test('new options apply to later probes, and invalid options throw', () => {
  const deathsWith = (options: Options | null): number => {
    const table = new Table(['b'])
    if (options !== null) table.say({ type: 'setOptions', options })
    table.wait(2_000)
    return table.fact('member-dead').length
  }
  assert.is(deathsWith(null), 1)
  assert.is(deathsWith({ ...lan(5), suspicionMinMs: 5_000, suspicionMaxMs: 5_000 }), 0)
  assert.throws(() => deathsWith({ ...lan(5), suspicionMinMs: Number.NaN }), /suspicionMinMs/)
})

test.run()
