// When a suspected member is declared dead, and when not.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { lan } from '../../../gossip/index.ts'
import { INCARNATION_LEAP_MAX } from '../../../gossip/member.ts'
import { member } from './cluster.ts'
import { Driver } from './driver.ts'

const suspected = (id: string, incarnation = 1) => member(id, { state: 'suspect', incarnation })

/** Advances time in small steps. The members `ids` respond to every probe. */
const answering = (driver: Driver, ids: readonly string[], ms: number): void => {
  const answered = new Set<number>()
  for (let spentMs = 0; spentMs < ms; spentMs += 10) {
    driver.wait(10)
    for (const id of ids)
      for (const { sequence } of driver.sentOf('ping', id)) {
        if (answered.has(sequence)) continue
        answered.add(sequence)
        driver.receives(id, { type: 'ack', sequence, rumors: [] })
      }
  }
}

/** `id` refuses a connection, and the helpers get no response either. */
const refusedBy = (driver: Driver, id: string, helpers: readonly string[]): void => {
  driver.step({ type: 'peerUnreachable', id })
  const sequence = driver.sentOf('ping', id).at(-1)!.sequence
  for (const helper of helpers) driver.receives(helper, { type: 'nack', sequence, rumors: [] })
}

test('the sender of a refuted suspicion is corrected, but not the publisher of one', () => {
  const driver = new Driver(['b', 'c', 'd'])
  driver.receivesClaim('b', member('b', { incarnation: 2 }))
  driver.clearEffects()
  driver.step({ type: 'rumorReceived', from: 'c', rumor: { member: suspected('b'), by: 'c' } })
  assert.equal(driver.sentOf('gossip', 'c'), [])
  driver.receivesClaim('c', suspected('b'))
  const [correction] = driver.sentOf('gossip', 'c')
  assert.equal(
    correction?.rumors.map(({ member: { id, state, incarnation } }) => [id, state, incarnation]),
    [['b', 'alive', 2]],
  )
})

test('one accuser is not enough: the node probes the member itself first', () => {
  // With so many members no regular probe is due during the test.
  const others = Array.from({ length: 200 }, (_, i) => `n${i}`)
  const driver = new Driver(['b', 'c', ...others])
  driver.receivesClaim('c', suspected('b'))
  answering(driver, ['b'], 20_000)
  assert.equal(
    driver.fact('member-dead').filter(fact => fact.member.id === 'b'),
    [],
  )
})

test('two accusers are enough', () => {
  const driver = new Driver(['b', 'c', 'd', 'e'])
  driver.receivesClaim('c', suspected('b'))
  driver.receivesClaim('d', suspected('b'))
  driver.wait(lan(5).suspicionMaxMs)
  assert.is(driver.stateOf('b'), 'dead')
})

test('a member that still sends messages is not dead, despite accusers', () => {
  const driver = new Driver(['b', 'c', 'd', 'e'])
  driver.receivesClaim('c', suspected('b'))
  driver.receivesClaim('d', suspected('b'))
  for (let spentMs = 0; spentMs < 2 * lan(5).suspicionMaxMs; spentMs += 400) {
    driver.step({ type: 'peersHeard', heardMs: new Map([['b', driver.nowMs]]) })
    driver.wait(400)
  }
  assert.is(driver.stateOf('b'), 'suspect')
  driver.wait(lan(5).suspicionMaxMs)
  assert.is(driver.stateOf('b'), 'dead')
})

test('a bad local health lengthens a suspicion, unless there are enough accusers', () => {
  const suspectedBy = (accusers: readonly string[]): Driver => {
    const driver = new Driver(['b', 'c', 'd', 'e'])
    // The node has to refute, which lowers its local health.
    driver.receivesClaim('c', suspected('a'))
    assert.is(driver.swim.status().awareness, 1)
    for (const accuser of accusers) driver.receivesClaim(accuser, suspected('b'))
    driver.wait(lan(5).suspicionMinMs + 1)
    return driver
  }
  assert.is(suspectedBy(['c', 'd']).stateOf('b'), 'suspect')
  assert.is(suspectedBy(['c', 'd', 'e']).stateOf('b'), 'dead')
})

test('a new member is not probed before its first message, for a limited time', () => {
  const admitted = (): Driver => {
    const driver = new Driver(['b', 'c', 'd'])
    driver.step({ type: 'admit', id: 'n', addresses: ['n:7701'], metadata: {} })
    driver.step({ type: 'peerDisconnected', id: 'n' })
    answering(driver, ['b', 'c', 'd'], lan(5).joinGraceMs - 100)
    assert.equal(driver.sentOf('ping', 'n'), [])
    assert.is(driver.stateOf('n'), 'alive')
    return driver
  }
  // The helpers do not respond here, so the local health score doubles the time.
  const untilDeadMs = 2 * lan(5).suspicionMaxMs + 2_000
  const silent = admitted()
  answering(silent, ['b', 'c', 'd'], untilDeadMs)
  assert.is(silent.stateOf('n'), 'dead')
  const arrived = new Driver(['b', 'c', 'd'])
  arrived.step({ type: 'admit', id: 'n', addresses: ['n:7701'], metadata: {} })
  arrived.receivesClaim('n', member('n'))
  answering(arrived, ['b', 'c', 'd'], untilDeadMs)
  assert.is(arrived.stateOf('n'), 'dead')
})

test('a member that has just returned has more time to refute', () => {
  const suspectedAfter = (afterMs: number): Driver => {
    const driver = new Driver(['b', 'c', 'd', 'e'])
    driver.receivesClaim('c', member('b', { state: 'dead' }))
    driver.receivesClaim('d', suspected('b'))
    answering(driver, ['c', 'd', 'e'], lan(5).suspicionMaxMs)
    assert.is(driver.stateOf('b'), 'dead')
    driver.receivesClaim('b', member('b', { incarnation: 2 }))
    answering(driver, ['b', 'c', 'd', 'e'], afterMs)
    for (const accuser of ['c', 'd', 'e']) driver.receivesClaim(accuser, suspected('b', 2))
    return driver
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
  const setUp = (hadFalseSuspicions: boolean): Driver => {
    const ids = ['b', 'c', 'd', 'e', 'f', 'g']
    const driver = new Driver(ids)
    for (const [accuser, id] of hadFalseSuspicions ? ['bc', 'cd', 'de'] : []) {
      driver.receivesClaim(accuser!, suspected(id!))
      driver.receivesClaim(id!, member(id!, { incarnation: 2 }))
    }
    for (const accuser of ['c', 'd', 'e']) driver.receivesClaim(accuser, suspected('b'))
    driver.wait(lan(7).suspicionMinMs + 1)
    return driver
  }
  assert.is(setUp(false).stateOf('b'), 'dead')
  assert.is(setUp(true).stateOf('b'), 'suspect')
})

test('after a death in a large cluster, timeouts are longer for a while', () => {
  const ids = Array.from({ length: 20 }, (_, i) => `n${i}`)
  const stateAfter = (lost: string | null, sinceMs: number): string => {
    const driver = new Driver(ids)
    if (lost !== null) driver.step({ type: 'peerDisconnected', id: lost })
    answering(driver, ids, sinceMs)
    for (const accuser of ['n1', 'n2', 'n3']) driver.receivesClaim(accuser, suspected('n5'))
    driver.wait(lan(5).suspicionMinMs + 1)
    return driver.stateOf('n5')
  }
  assert.is(stateAfter(null, 100), 'dead')
  assert.is(stateAfter('n0', 100), 'suspect')
  assert.is(stateAfter('n0', 3_100), 'dead')
})

test('a node whose link was cut has its normal timeouts afterwards', () => {
  const ids = ['b', 'c', 'd', 'e']
  const driver = new Driver(ids)
  for (let spentMs = 0; !ids.every(id => driver.stateOf(id) === 'suspect'); spentMs += 10) {
    assert.ok(spentMs < 10_000)
    driver.wait(10)
  }
  for (const id of ids) driver.receivesClaim(id, member(id, { incarnation: 2 }))
  for (const accuser of ['c', 'd', 'e']) driver.receivesClaim(accuser, suspected('b', 2))
  driver.wait(lan(5).suspicionMinMs + 1)
  assert.is(driver.stateOf('b'), 'dead')
})

test('in a large cluster only a few neighbours probe after a closed connection', () => {
  const ids = Array.from({ length: 60 }, (_, position) => `m${position}`)
  const driver = new Driver(ids, lan(61))
  const near = driver.swim.neighbours()!
  for (const id of ids) driver.step({ type: 'peerDisconnected', id })
  const pingCount = driver.sentOf('ping').length
  assert.ok(pingCount > 0 && pingCount < near.size, `${pingCount} of ${near.size} neighbours`)
  assert.equal(
    ids.filter(id => !near.has(id) && driver.sentOf('ping', id).length > 0),
    [],
  )
})

test('false suspicions from a single node do not lengthen suspicion timeouts', () => {
  const driver = new Driver(['b', 'c', 'd', 'e'])
  for (const id of ['c', 'd', 'e']) {
    driver.receivesClaim('b', suspected(id))
    driver.receivesClaim(id, member(id, { incarnation: 2 }))
  }
  for (const accuser of ['c', 'd', 'e']) driver.receivesClaim(accuser, suspected('b'))
  driver.wait(lan(5).suspicionMinMs + 1)
  assert.is(driver.stateOf('b'), 'dead')
})

test('messages from other members restore the local health', () => {
  const ids = ['b', 'c', 'd', 'e']
  const driver = new Driver(ids)
  driver.wait(2_000)
  assert.ok(driver.swim.status().awareness > 0)
  for (let spentMs = 0; spentMs < 5_000; spentMs += 100) {
    driver.step({ type: 'peersHeard', heardMs: new Map(ids.map(id => [id, driver.nowMs])) })
    driver.wait(100)
  }
  assert.is(driver.swim.status().awareness, 0)
})

test('refused connections of two members shorten the time to refute', () => {
  const driver = new Driver(['b', 'c', 'd'])
  refusedBy(driver, 'b', ['c', 'd'])
  driver.wait(lan(5).refusedSuspicionMs)
  assert.is(driver.stateOf('b'), 'suspect')
  driver.step({
    type: 'rumorReceived',
    from: 'c',
    rumor: { member: suspected('b'), by: 'c', isRefused: true },
  })
  driver.wait(1)
  assert.is(driver.stateOf('b'), 'dead')
})

test('an accusation contains the refused connection', () => {
  const driver = new Driver(['b', 'c', 'd'])
  refusedBy(driver, 'b', ['c', 'd'])
  driver.wait(lan(5).refusedSuspicionMs)
  assert.ok(driver.published.some(({ member, isRefused }) => member.id === 'b' && isRefused === true))
})

test('only the first few members publish a refused connection', () => {
  const driver = new Driver(['b', 'c', 'd', 'e'])
  refusedBy(driver, 'b', ['c', 'd', 'e'])
  for (const from of ['c', 'd'])
    driver.step({ type: 'rumorReceived', from, rumor: { member: suspected('b'), by: from, isRefused: true } })
  driver.wait(2 * lan(5).refusedSuspicionMs)
  assert.is(driver.stateOf('b'), 'dead')
  assert.not(driver.published.some(({ member }) => member.id === 'b'))
})

test('a refused connection is not published after a refutation', () => {
  const driver = new Driver(['b', 'c', 'd'])
  refusedBy(driver, 'b', ['c', 'd'])
  driver.receivesClaim('b', member('b', { incarnation: 2 }))
  driver.wait(lan(5).refusedSuspicionMs)
  assert.not(driver.published.some(({ member }) => member.id === 'b'))
})

test('a refused connection reported by a single member does not shorten a suspicion', () => {
  const driver = new Driver(['b', 'c', 'd', 'e'])
  for (let round = 0; round < 5; round++)
    driver.receives('c', { type: 'gossip', rumors: [{ member: suspected('b'), by: 'c', isRefused: true }] })
  driver.wait(lan(5).suspicionMinMs / 2)
  assert.is(driver.stateOf('b'), 'suspect')
})

test('in a cluster of two, one refused connection is enough', () => {
  const driver = new Driver(['b'])
  refusedBy(driver, 'b', [])
  driver.wait(lan(2).refusedSuspicionMs)
  assert.is(driver.stateOf('b'), 'dead')
})

test('a member that sends something after a refused connection is not dead yet', () => {
  const driver = new Driver(['b'])
  refusedBy(driver, 'b', [])
  driver.wait(lan(2).refusedSuspicionMs / 2)
  driver.receives('b', { type: 'gossip', rumors: [] })
  driver.wait(lan(2).refusedSuspicionMs)
  assert.is(driver.stateOf('b'), 'suspect')
})

test('a third party cannot raise an incarnation by more than the limit', () => {
  const driver = new Driver(['b', 'c', 'd'])
  for (const state of ['alive', 'suspect', 'dead', 'left'] as const)
    driver.receivesClaim('c', member('b', { state, incarnation: 2 + INCARNATION_LEAP_MAX }))
  assert.is(driver.member('b').incarnation, 1)
  assert.is(driver.stateOf('b'), 'alive')
  driver.receivesClaim('b', member('b', { incarnation: 2 + INCARNATION_LEAP_MAX }))
  assert.is(driver.member('b').incarnation, 2 + INCARNATION_LEAP_MAX)
})

test('an accuser cannot change the addresses of a member', () => {
  for (const state of ['suspect', 'dead', 'left'] as const) {
    const driver = new Driver(['b', 'c', 'd'])
    driver.receivesClaim('c', member('b', { state, addresses: ['evil:1'], metadata: { name: 'mallory' } }))
    assert.equal(driver.member('b').addresses, ['b:7701'])
    assert.equal(driver.member('b').metadata, { name: 'b' })
  }
})

test('a failed probe has no effect if the member has sent something meanwhile', () => {
  const driver = new Driver(['b', 'c'])
  driver.step({ type: 'peerDisconnected', id: 'b' })
  driver.wait(300)
  driver.receives('b', { type: 'gossip', rumors: [] })
  driver.wait(110)
  assert.is(driver.stateOf('b'), 'alive')
})

test('a failed probe has no effect on a newer incarnation', () => {
  const driver = new Driver(['b', 'c'])
  driver.step({ type: 'peerDisconnected', id: 'b' })
  driver.wait(300)
  driver.step({
    type: 'rumorReceived',
    from: 'c',
    rumor: { member: member('b', { incarnation: 2 }), by: 'b' },
  })
  driver.wait(110)
  assert.is(driver.stateOf('b'), 'alive')
})

test('a confirmation that ends a suspicion at once does not look like a stall', () => {
  const driver = new Driver(['b', 'c', 'd', 'e'])
  driver.receivesClaim('c', suspected('b'))
  answering(driver, ['c', 'd', 'e'], 1_000)
  assert.is(driver.stateOf('b'), 'suspect')
  driver.receivesClaim('d', suspected('b'))
  driver.receivesClaim('e', suspected('b'))
  driver.wait(1)
  assert.is(driver.stateOf('b'), 'dead')
  assert.equal(driver.fact('stalled'), [])
})

test('late messages after a refused connection do not keep a member alive', () => {
  const driver = new Driver(['b'])
  driver.step({ type: 'peerUnreachable', id: 'b' })
  assert.is(driver.stateOf('b'), 'suspect')
  driver.wait(5)
  driver.receives('b', { type: 'gossip', rumors: [] })
  driver.wait(lan(2).suspicionMinMs / 2)
  assert.is(driver.stateOf('b'), 'suspect', 'the member may still refute')
  driver.wait(lan(2).suspicionMinMs)
  assert.is(driver.stateOf('b'), 'dead')
})

test("surplus accusers are not relayed, but the node's own accusation counts", () => {
  const others = ['c', 'd', 'e', 'f', 'g', 'h', 'i']
  const driver = new Driver(['b', ...others])
  for (const accuser of others) driver.receivesClaim(accuser, suspected('b'))
  assert.is(driver.confirmedBy('b').length, 4)
  driver.step({ type: 'peerDisconnected', id: 'b' })
  driver.wait(lan(5).probeDeadlineMs + 10)
  assert.equal(driver.confirmedBy('b').slice(4), ['a'])
  assert.not(driver.published.some(({ by }) => by === 'a'))
})

test('a single lost message causes no suspicion: there is a second ping', () => {
  const driver = new Driver(['b', 'c'])
  driver.step({ type: 'peerDisconnected', id: 'b' })
  driver.wait(lan(5).probeTimeoutMs)
  const sequences = driver.sentOf('ping', 'b').map(({ sequence }) => sequence)
  assert.is(sequences.length, 2)
  assert.is(sequences[0], sequences[1])
})

test.run()
