// When an unhealthy node is drained automatically, and when it is not.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  AutoDrain,
  AutoReturn,
  DRAIN_PAUSE_MS,
  type NodeCondition,
  RECOVERY_MS,
  UNHEALTHY_MS,
} from '../../../../node/control/health/auto-drain.ts'

class Cluster {
  readonly autoDrain = new AutoDrain()
  nowMs = 0
  whyNot: string | null = null
  readonly nodes = new Map<string, NodeCondition>()

  constructor(count: number) {
    for (let at = 0; at < count; at++) {
      const id = `n${at}`
      this.nodes.set(id, {
        id,
        score: 100,
        ailments: [],
        isAlive: true,
        isDrained: false,
        isAutoDrained: false,
        isOverridden: false,
        podCount: 3,
        drainedAgoMs: null,
      })
    }
  }

  set(id: string, parts: Partial<NodeCondition>): this {
    this.nodes.set(id, { ...(this.nodes.get(id) as NodeCondition), ...parts })
    return this
  }

  weaken(id: string, score = 40): this {
    return this.set(id, { score, ailments: ['its disk is slow', 'its clock is wrong'] })
  }

  /** Checks every five seconds, and carries out each drain at once. */
  pass(ms: number): string[] {
    const drained: string[] = []
    for (const endMs = this.nowMs + ms; this.nowMs < endMs; this.nowMs += 5_000) {
      const drain = this.autoDrain.check([...this.nodes.values()], {
        nowMs: this.nowMs,
        whyNot: () => this.whyNot,
      })
      if (drain === null) continue
      drained.push(drain.id)
      this.reason = drain.reason
      this.set(drain.id, { isDrained: true, isAutoDrained: true })
    }
    return drained
  }
  reason = ''
}

test('a node that is unhealthy for a minute is drained, and the reason names its problems', () => {
  const cluster = new Cluster(4).weaken('n1')
  assert.equal(cluster.pass(UNHEALTHY_MS), [])
  assert.equal(cluster.pass(5_000), ['n1'])
  assert.is(cluster.reason, 'health 40 of 100: its disk is slow; its clock is wrong')
})

test('the time during which a node is dead does not count as unhealthy time', () => {
  const cluster = new Cluster(4).weaken('n1').set('n1', { isAlive: false })
  assert.equal(cluster.pass(10 * UNHEALTHY_MS), [])
  cluster.set('n1', { isAlive: true })
  assert.equal(cluster.pass(UNHEALTHY_MS), [])
  assert.equal(cluster.pass(5_000), ['n1'])
})

test('the unhealthy timer resets when a node becomes healthy, but not when it only improves', () => {
  const cluster = new Cluster(4).weaken('n1')
  cluster.pass(50_000)
  cluster.weaken('n1', 90).pass(5_000)
  assert.equal(cluster.weaken('n1').pass(50_000), [])
  assert.equal(cluster.weaken('n1', 60).pass(60_000), [], 'the score is above the drain threshold')
  assert.equal(cluster.weaken('n1', 45).pass(5_000), ['n1'], 'the timer was not reset')
})

test('nodes are drained one at a time, after a pause and once the first is empty', () => {
  const cluster = new Cluster(20).weaken('n1', 30).weaken('n2', 20)
  assert.equal(cluster.pass(UNHEALTHY_MS + 5_000), ['n2'])
  assert.equal(cluster.pass(DRAIN_PAUSE_MS + 60_000), [], 'n2 still has pods')
  assert.equal(cluster.set('n2', { podCount: 0 }).pass(5_000), ['n1'])
})

test('at most a tenth of the nodes is drained automatically', () => {
  for (const [count, most] of [
    [5, 1],
    [10, 1],
    [20, 2],
  ] as const) {
    const cluster = new Cluster(count)
    for (const id of ['n1', 'n2', 'n3']) cluster.weaken(id).set(id, { podCount: 0 })
    if (count === 5) cluster.weaken('n3', 100)
    const share = count === 5 ? 0 : most
    assert.is(cluster.pass(4 * DRAIN_PAUSE_MS).length, share, `${count} nodes`)
  }
})

test('no node is drained while more than a third is unhealthy', () => {
  const cluster = new Cluster(5).weaken('n1').weaken('n2')
  assert.equal(cluster.pass(10 * UNHEALTHY_MS), [])
  assert.equal(cluster.weaken('n2', 100).pass(5_000), ['n1'])
})

test('a node is not drained if its pods fit on no other node, or if only one node would remain', () => {
  const full = new Cluster(4).weaken('n1')
  full.whyNot = 'web.2: no node fits'
  assert.equal(full.pass(10 * UNHEALTHY_MS), [])
  assert.equal(new Cluster(2).weaken('n1').pass(10 * UNHEALTHY_MS), [])
  const drained = new Cluster(3).weaken('n1').set('n2', { isDrained: true })
  assert.equal(drained.pass(10 * UNHEALTHY_MS), [])
})

test('a node is not drained when it is dead, or drained or activated by an operator', () => {
  for (const parts of [{ isDrained: true }, { isOverridden: true }, { isAlive: false }])
    assert.equal(
      new Cluster(5)
        .weaken('n1')
        .set('n1', parts)
        .pass(10 * UNHEALTHY_MS),
      [],
      JSON.stringify(parts),
    )
})

test('a new leader continues the cooldown from the last drain in the log', () => {
  const drainedAgo = (drainedAgoMs: number) =>
    new Cluster(20)
      .set('n1', { drainedAgoMs })
      .weaken('n0')
      .pass(UNHEALTHY_MS + 5_000)
  assert.equal(drainedAgo(DRAIN_PAUSE_MS - 1), [])
  assert.equal(drainedAgo(DRAIN_PAUSE_MS), ['n0'])
  assert.equal(
    drainedAgo(-2 * DRAIN_PAUSE_MS),
    ['n0'],
    'a drain time in the future comes from a wrong clock and is ignored',
  )
})

const recovered = (facts: Partial<NodeCondition> = {}): readonly NodeCondition[] => [
  ...new Cluster(1)
    .set('n0', { isDrained: true, isAutoDrained: true, drainedAgoMs: 0, ...facts })
    .nodes.values(),
]

test('a drained node returns after five healthy minutes in a row, and after ten the next time', () => {
  const autoReturn = new AutoReturn()
  assert.is(autoReturn.check(recovered(), 0), null)
  assert.is(autoReturn.check(recovered({ score: 69 }), 1_000), null)
  assert.is(autoReturn.check(recovered(), RECOVERY_MS), null)
  assert.is(autoReturn.check(recovered(), 2 * RECOVERY_MS), 'n0')
  assert.is(autoReturn.check(recovered({ isAutoDrained: false }), 3 * RECOVERY_MS), null)
  for (const periods of [4, 5]) assert.is(autoReturn.check(recovered(), periods * RECOVERY_MS), null)
  assert.is(autoReturn.check(recovered(), 6 * RECOVERY_MS), 'n0')
})

test('a node does not return if an operator has or may have drained it, or if it is unreachable', () => {
  for (const facts of [{ isAutoDrained: false }, { drainedAgoMs: null }, { isAlive: false }]) {
    const autoReturn = new AutoReturn()
    for (const nowMs of [0, 100 * RECOVERY_MS]) assert.is(autoReturn.check(recovered(facts), nowMs), null)
  }
})

test.run()
