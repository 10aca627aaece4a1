// When a suspected member is declared dead, and when not.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { lan } from '../../../gossip/index.ts'
import { INCARNATION_LEAP_MAX } from '../../../gossip/member.ts'
import { member } from './cluster.ts'
import { Table } from './table.ts'

const suspected = (id: string, incarnation = 1) => member(id, { state: 'suspect', incarnation })

/** Advances time in small steps. The members `ids` respond to every probe. */
const answering = (table: Table, ids: readonly string[], ms: number): void => {
  const answered = new Set<number>()
  for (let spentMs = 0; spentMs < ms; spentMs += 10) {
    table.wait(10)
    for (const id of ids)
      for (const { sequence } of table.sentOf('ping', id)) {
        if (answered.has(sequence)) continue
        answered.add(sequence)
        table.receives(id, { type: 'ack', sequence, rumors: [] })
      }
  }
}

/** `id` refuses a connection, and the helpers get no response either. */
const refusedBy = (table: Table, id: string, helpers: readonly string[]): void => {
  table.say({ type: 'peerUnreachable', id })
  const sequence = table.sentOf('ping', id).at(-1)!.sequence
  for (const helper of helpers) table.receives(helper, { type: 'nack', sequence, rumors: [] })
}

test('the sender of a refuted suspicion is corrected, but not the publisher of one', () => {
  const table = new Table(['b', 'c', 'd'])
  table.hears('b', member('b', { incarnation: 2 }))
  table.forget()
  table.say({ type: 'rumorReceived', from: 'c', rumor: { member: suspected('b'), by: 'c' } })
  assert.equal(table.sentOf('gossip', 'c'), [])
  table.hears('c', suspected('b'))
  const [correction] = table.sentOf('gossip', 'c')
  assert.equal(
    correction?.rumors.map(({ member: { id, state, incarnation } }) => [id, state, incarnation]),
    [['b', 'alive', 2]],
  )
})

test('one accuser is not enough: the node probes the member itself first', () => {
  // With so many members no regular probe is due during the test.
  const others = Array.from({ length: 200 }, (_, i) => `n${i}`)
  const table = new Table(['b', 'c', ...others])
  table.hears('c', suspected('b'))
  answering(table, ['b'], 20_000)
  assert.equal(
    table.fact('member-dead').filter(fact => fact.member.id === 'b'),
    [],
  )
})

test('two accusers are enough', () => {
  const table = new Table(['b', 'c', 'd', 'e'])
  table.hears('c', suspected('b'))
  table.hears('d', suspected('b'))
  table.wait(lan(5).suspicionMaxMs)
  assert.is(table.stateOf('b'), 'dead')
})

test('a member that still sends messages is not dead, despite accusers', () => {
  const table = new Table(['b', 'c', 'd', 'e'])
  table.hears('c', suspected('b'))
  table.hears('d', suspected('b'))
  for (let spentMs = 0; spentMs < 2 * lan(5).suspicionMaxMs; spentMs += 400) {
    table.say({ type: 'peersHeard', heardMs: new Map([['b', table.nowMs]]) })
    table.wait(400)
  }
  assert.is(table.stateOf('b'), 'suspect')
  table.wait(lan(5).suspicionMaxMs)
  assert.is(table.stateOf('b'), 'dead')
})

test('a bad local health lengthens a suspicion, unless there are enough accusers', () => {
  const suspectedBy = (accusers: readonly string[]): Table => {
    const table = new Table(['b', 'c', 'd', 'e'])
    // The node has to refute, which lowers its local health.
    table.hears('c', suspected('a'))
    assert.is(table.swim.status().awareness, 1)
    for (const accuser of accusers) table.hears(accuser, suspected('b'))
    table.wait(lan(5).suspicionMinMs + 1)
    return table
  }
  assert.is(suspectedBy(['c', 'd']).stateOf('b'), 'suspect')
  assert.is(suspectedBy(['c', 'd', 'e']).stateOf('b'), 'dead')
})

test('a new member is not probed before its first message, for a limited time', () => {
  const admitted = (): Table => {
    const table = new Table(['b', 'c', 'd'])
    table.say({ type: 'admit', id: 'n', addresses: ['n:7701'], metadata: {} })
    table.say({ type: 'peerDisconnected', id: 'n' })
    answering(table, ['b', 'c', 'd'], lan(5).joinGraceMs - 100)
    assert.equal(table.sentOf('ping', 'n'), [])
    assert.is(table.stateOf('n'), 'alive')
    return table
  }
  // The helpers do not respond here, so the local health score doubles the time.
  const untilDeadMs = 2 * lan(5).suspicionMaxMs + 2_000
  const silent = admitted()
  answering(silent, ['b', 'c', 'd'], untilDeadMs)
  assert.is(silent.stateOf('n'), 'dead')
  const arrived = new Table(['b', 'c', 'd'])
  arrived.say({ type: 'admit', id: 'n', addresses: ['n:7701'], metadata: {} })
  arrived.hears('n', member('n'))
  answering(arrived, ['b', 'c', 'd'], untilDeadMs)
  assert.is(arrived.stateOf('n'), 'dead')
})

test('a member that has just returned has more time to refute', () => {
  const suspectedAfter = (afterMs: number): Table => {
    const table = new Table(['b', 'c', 'd', 'e'])
    table.hears('c', member('b', { state: 'dead' }))
    table.hears('d', suspected('b'))
    answering(table, ['c', 'd', 'e'], lan(5).suspicionMaxMs)
    assert.is(table.stateOf('b'), 'dead')
    table.hears('b', member('b', { incarnation: 2 }))
    answering(table, ['b', 'c', 'd', 'e'], afterMs)
    for (const accuser of ['c', 'd', 'e']) table.hears(accuser, suspected('b', 2))
    return table
  }
  const { suspicionMinMs, suspicionMaxMs, startGraceMs, refusedSuspicionMs } = lan(5)
  const early = suspectedAfter(1_000)
  answering(early, ['c', 'd', 'e'], suspicionMaxMs - 100)
  assert.is(early.stateOf('b'), 'suspect')
  // The helpers do not respond here, so the local health score doubles the time.
  answering(early, ['c', 'd', 'e'], suspicionMaxMs + 100)
  assert.is(early.stateOf('b'), 'dead')
  const late = suspectedAfter(startGraceMs)
  answering(late, ['c', 'd', 'e'], suspicionMinMs + 100)
  assert.is(late.stateOf('b'), 'dead')
  const refused = suspectedAfter(1_000)
  refusedBy(refused, 'b', ['c', 'd', 'e'])
  refused.receives('c', { type: 'gossip', rumors: [{ member: suspected('b', 2), by: 'c', isRefused: true }] })
  refused.wait(2 * refusedSuspicionMs)
  assert.is(refused.stateOf('b'), 'dead')
})

test('false suspicions lengthen later ones, also with accusers', () => {
  const setUp = (hadFalseSuspicions: boolean): Table => {
    const ids = ['b', 'c', 'd', 'e', 'f', 'g']
    const table = new Table(ids)
    for (const [accuser, id] of hadFalseSuspicions ? ['bc', 'cd', 'de'] : []) {
      table.hears(accuser!, suspected(id!))
      table.hears(id!, member(id!, { incarnation: 2 }))
    }
    for (const accuser of ['c', 'd', 'e']) table.hears(accuser, suspected('b'))
    table.wait(lan(7).suspicionMinMs + 1)
    return table
  }
  assert.is(setUp(false).stateOf('b'), 'dead')
  assert.is(setUp(true).stateOf('b'), 'suspect')
})

test('after a death in a large cluster, timeouts are longer for a while', () => {
  const ids = Array.from({ length: 20 }, (_, i) => `n${i}`)
  const stateAfter = (lost: string | null, sinceMs: number): string => {
    const table = new Table(ids)
    if (lost !== null) table.say({ type: 'peerDisconnected', id: lost })
    answering(table, ids, sinceMs)
    for (const accuser of ['n1', 'n2', 'n3']) table.hears(accuser, suspected('n5'))
    table.wait(lan(5).suspicionMinMs + 1)
    return table.stateOf('n5')
  }
  assert.is(stateAfter(null, 100), 'dead')
  assert.is(stateAfter('n0', 100), 'suspect')
  assert.is(stateAfter('n0', 3_100), 'dead')
})

test('a node whose link was cut has its normal timeouts afterwards', () => {
  const ids = ['b', 'c', 'd', 'e']
  const table = new Table(ids)
  for (let spentMs = 0; !ids.every(id => table.stateOf(id) === 'suspect'); spentMs += 10) {
    assert.ok(spentMs < 10_000)
    table.wait(10)
  }
  for (const id of ids) table.hears(id, member(id, { incarnation: 2 }))
  for (const accuser of ['c', 'd', 'e']) table.hears(accuser, suspected('b', 2))
  table.wait(lan(5).suspicionMinMs + 1)
  assert.is(table.stateOf('b'), 'dead')
})

test('in a large cluster only a few neighbours probe after a closed connection', () => {
  const ids = Array.from({ length: 60 }, (_, position) => `m${position}`)
  const table = new Table(ids, lan(61))
  const near = table.swim.neighbours()!
  for (const id of ids) table.say({ type: 'peerDisconnected', id })
  const pingCount = table.sentOf('ping').length
  assert.ok(pingCount > 0 && pingCount < near.size, `${pingCount} of ${near.size} neighbours`)
  assert.equal(
    ids.filter(id => !near.has(id) && table.sentOf('ping', id).length > 0),
    [],
  )
})

test('false suspicions from a single node do not lengthen suspicion timeouts', () => {
  const table = new Table(['b', 'c', 'd', 'e'])
  for (const id of ['c', 'd', 'e']) {
    table.hears('b', suspected(id))
    table.hears(id, member(id, { incarnation: 2 }))
  }
  for (const accuser of ['c', 'd', 'e']) table.hears(accuser, suspected('b'))
  table.wait(lan(5).suspicionMinMs + 1)
  assert.is(table.stateOf('b'), 'dead')
})

test('messages from other members restore the local health', () => {
  const ids = ['b', 'c', 'd', 'e']
  const table = new Table(ids)
  table.wait(2_000)
  assert.ok(table.swim.status().awareness > 0)
  for (let spentMs = 0; spentMs < 5_000; spentMs += 100) {
    table.say({ type: 'peersHeard', heardMs: new Map(ids.map(id => [id, table.nowMs])) })
    table.wait(100)
  }
  assert.is(table.swim.status().awareness, 0)
})

test('refused connections of two members shorten the time to refute', () => {
  const table = new Table(['b', 'c', 'd'])
  refusedBy(table, 'b', ['c', 'd'])
  table.wait(lan(5).refusedSuspicionMs)
  assert.is(table.stateOf('b'), 'suspect')
  table.say({
    type: 'rumorReceived',
    from: 'c',
    rumor: { member: suspected('b'), by: 'c', isRefused: true },
  })
  table.wait(1)
  assert.is(table.stateOf('b'), 'dead')
})

test('an accusation contains the refused connection', () => {
  const table = new Table(['b', 'c', 'd'])
  refusedBy(table, 'b', ['c', 'd'])
  table.wait(lan(5).refusedSuspicionMs)
  assert.ok(table.published.some(({ member, isRefused }) => member.id === 'b' && isRefused === true))
})

test('only the first few members publish a refused connection', () => {
  const table = new Table(['b', 'c', 'd', 'e'])
  refusedBy(table, 'b', ['c', 'd', 'e'])
  for (const from of ['c', 'd'])
    table.say({ type: 'rumorReceived', from, rumor: { member: suspected('b'), by: from, isRefused: true } })
  table.wait(2 * lan(5).refusedSuspicionMs)
  assert.is(table.stateOf('b'), 'dead')
  assert.not(table.published.some(({ member }) => member.id === 'b'))
})

test('a refused connection is not published after a refutation', () => {
  const table = new Table(['b', 'c', 'd'])
  refusedBy(table, 'b', ['c', 'd'])
  table.hears('b', member('b', { incarnation: 2 }))
  table.wait(lan(5).refusedSuspicionMs)
  assert.not(table.published.some(({ member }) => member.id === 'b'))
})

test('a refused connection reported by a single member does not shorten a suspicion', () => {
  const table = new Table(['b', 'c', 'd', 'e'])
  for (let round = 0; round < 5; round++)
    table.receives('c', { type: 'gossip', rumors: [{ member: suspected('b'), by: 'c', isRefused: true }] })
  table.wait(lan(5).suspicionMinMs / 2)
  assert.is(table.stateOf('b'), 'suspect')
})

test('in a cluster of two, one refused connection is enough', () => {
  const table = new Table(['b'])
  refusedBy(table, 'b', [])
  table.wait(lan(2).refusedSuspicionMs)
  assert.is(table.stateOf('b'), 'dead')
})

test('a member that sends something after a refused connection is not dead yet', () => {
  const table = new Table(['b'])
  refusedBy(table, 'b', [])
  table.wait(lan(2).refusedSuspicionMs / 2)
  table.receives('b', { type: 'gossip', rumors: [] })
  table.wait(lan(2).refusedSuspicionMs)
  assert.is(table.stateOf('b'), 'suspect')
})

test('a third party cannot raise an incarnation by more than the limit', () => {
  const table = new Table(['b', 'c', 'd'])
  for (const state of ['alive', 'suspect', 'dead', 'left'] as const)
    table.hears('c', member('b', { state, incarnation: 2 + INCARNATION_LEAP_MAX }))
  assert.is(table.member('b').incarnation, 1)
  assert.is(table.stateOf('b'), 'alive')
  table.hears('b', member('b', { incarnation: 2 + INCARNATION_LEAP_MAX }))
  assert.is(table.member('b').incarnation, 2 + INCARNATION_LEAP_MAX)
})

test('an accuser cannot change the addresses of a member', () => {
  for (const state of ['suspect', 'dead', 'left'] as const) {
    const table = new Table(['b', 'c', 'd'])
    table.hears('c', member('b', { state, addresses: ['evil:1'], metadata: { name: 'mallory' } }))
    assert.equal(table.member('b').addresses, ['b:7701'])
    assert.equal(table.member('b').metadata, { name: 'b' })
  }
})

test('a failed probe has no effect if the member has sent something meanwhile', () => {
  const table = new Table(['b', 'c'])
  table.say({ type: 'peerDisconnected', id: 'b' })
  table.wait(300)
  table.receives('b', { type: 'gossip', rumors: [] })
  table.wait(110)
  assert.is(table.stateOf('b'), 'alive')
})

test('a failed probe has no effect on a newer incarnation', () => {
  const table = new Table(['b', 'c'])
  table.say({ type: 'peerDisconnected', id: 'b' })
  table.wait(300)
  table.say({
    type: 'rumorReceived',
    from: 'c',
    rumor: { member: member('b', { incarnation: 2 }), by: 'b' },
  })
  table.wait(110)
  assert.is(table.stateOf('b'), 'alive')
})

test('a confirmation that ends a suspicion at once does not look like a stall', () => {
  const table = new Table(['b', 'c', 'd', 'e'])
  table.hears('c', suspected('b'))
  answering(table, ['c', 'd', 'e'], 1_000)
  assert.is(table.stateOf('b'), 'suspect')
  table.hears('d', suspected('b'))
  table.hears('e', suspected('b'))
  table.wait(1)
  assert.is(table.stateOf('b'), 'dead')
  assert.equal(table.fact('stalled'), [])
})

test('late messages after a refused connection do not keep a member alive', () => {
  const table = new Table(['b'])
  table.say({ type: 'peerUnreachable', id: 'b' })
  assert.is(table.stateOf('b'), 'suspect')
  table.wait(5)
  table.receives('b', { type: 'gossip', rumors: [] })
  table.wait(lan(2).suspicionMinMs / 2)
  assert.is(table.stateOf('b'), 'suspect', 'the member may still refute')
  table.wait(lan(2).suspicionMinMs)
  assert.is(table.stateOf('b'), 'dead')
})

test("surplus accusers are not relayed, but the node's own accusation counts", () => {
  const others = ['c', 'd', 'e', 'f', 'g', 'h', 'i']
  const table = new Table(['b', ...others])
  for (const accuser of others) table.hears(accuser, suspected('b'))
  assert.is(table.confirmedBy('b').length, 4)
  table.say({ type: 'peerDisconnected', id: 'b' })
  table.wait(lan(5).probeDeadlineMs + 10)
  assert.equal(table.confirmedBy('b').slice(4), ['a'])
  assert.not(table.published.some(({ by }) => by === 'a'))
})

test('a single lost message causes no suspicion: there is a second ping', () => {
  const table = new Table(['b', 'c'])
  table.say({ type: 'peerDisconnected', id: 'b' })
  table.wait(lan(5).probeTimeoutMs)
  const sequences = table.sentOf('ping', 'b').map(({ sequence }) => sequence)
  assert.is(sequences.length, 2)
  assert.is(sequences[0], sequences[1])
})

test.run()
