/**
 * Recovery from quorum loss under random conditions: which nodes die, which writes are in flight, and when nodes
 * return, are partitioned or crash.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Prng, prng } from '../../harness/prng.ts'
import { createCluster, type TestNode, tokenCommand, type World } from './world.ts'

const SEEDS = Number(process.env.SEEDS ?? 40)
const FIRST_SEED = Number(process.env.SEED ?? 1)
const IDS = ['a', 'b', 'c', 'd', 'e']

type Run = { readonly world: World; readonly rng: Prng; readonly ids: readonly string[] }

let writeCount = 0

/** Writes through a node and records the request id once it is acknowledged. */
const write = (node: TestNode, acknowledged: Set<string>): void => {
  const id = `w${++writeCount}`
  node.consensus.submit(tokenCommand(id), { timeoutMs: 2_000 }).then(
    outcome => outcome.ok && acknowledged.add(id),
    () => undefined,
  )
}

const bestOf = (nodes: readonly TestNode[]): TestNode =>
  nodes.reduce((best, one) => {
    const [left, right] = [best.consensus.status(), one.consensus.status()]
    const isMore =
      right.lastTerm > left.lastTerm || (right.lastTerm === left.lastTerm && right.lastIndex > left.lastIndex)
    return isMore ? one : best
  })

/** A majority dies during writes and seems lost permanently. */
const loseQuorum = async ({ world, rng, ids }: Run): Promise<readonly string[]> => {
  const nodes = [...world.nodes.values()]
  for (let count = rng.between(0, 12); count > 0; count--) write(rng.pick(nodes), new Set())
  await world.pass(rng.between(0, 30))
  const order = [...ids].sort(() => rng.random() - 0.5)
  const dead = order.slice(0, Math.floor(ids.length / 2) + 1)
  for (const id of dead) world.kill(id)
  const left = [...world.nodes.values()]
  await world.until('no leader is left', () =>
    left.every(node => node.consensus.status().leader === null && node.consensus.status().role !== 'leader'),
  )
  return dead
}

/** The old nodes return one after another. Some are partitioned from the new leader at first, and some crash again. */
const comeBack = async (run: Run, leader: TestNode, dead: readonly string[], acknowledged: Set<string>) => {
  const { world, rng } = run
  const isCutOff = rng.chance(0.5)
  if (isCutOff) world.cut(...dead.map(id => [id, leader.id] as const))
  for (const id of dead) {
    await world.start(id)
    await world.pass(rng.between(0, 1_500))
    write(leader, acknowledged)
    if (rng.chance(0.3)) for (let count = 0; count < 5; count++) write(world.nodes.get(id)!, new Set())
  }
  await world.pass(rng.between(0, 3_000))
  world.cut()
  const learners = run.ids.filter(id => id !== leader.id)
  await world.settle(leader.consensus.changeConfiguration({ voters: [leader.id], learners }))
  for (const id of dead) {
    if (!rng.chance(0.4)) continue
    await world.pass(rng.between(0, 8))
    world.kill(id)
    await world.pass(rng.between(0, 200))
    await world.start(id)
    write(leader, acknowledged)
  }
}

const runSeed = async (seed: number): Promise<void> => {
  const rng = prng(seed, 'recovery')
  const ids = IDS.slice(0, rng.pick([3, 3, 5]))
  const world = await createCluster(ids, { snapshotEntries: rng.pick([5, 40, 1_000]) }, seed)
  const run = { world, rng, ids }
  const dead = await loseQuorum(run)
  const leader = bestOf([...world.nodes.values()])
  const before = [...leader.consensus.state().tokens.keys()]
  await world.settle(leader.consensus.recover())
  await world.until('the recovered node is leader', () => leader.leadership.at(-1) === true)
  const acknowledged = new Set<string>()
  for (let count = rng.between(1, 8); count > 0; count--) write(leader, acknowledged)
  await comeBack(run, leader, dead, acknowledged)
  await world.until('all nodes have converged', () => {
    const nodes = ids.map(id => world.nodes.get(id)!)
    return nodes.every(
      node =>
        node.consensus.status().epoch.number === 1 && node.consensus.digest() === leader.consensus.digest(),
    )
  })
  const ready = leader.consensus.changeConfiguration({ voters: [...ids], learners: [] })
  await world.settle(ready)
  assert.is(leader.consensus.status().role, 'leader', 'the recovered node was not deposed')
  world.kill(leader.id)
  const successors = ids.filter(id => id !== leader.id).map(id => world.nodes.get(id)!)
  await world.until('another node is leader', () => successors.some(node => node.leadership.at(-1) === true))
  const successor = world.leader()
  await world.settle(successor.consensus.submit(tokenCommand(`heir-${seed}`), { timeoutMs: 10_000 }))
  for (const id of [...before, ...acknowledged])
    assert.ok(
      successor.consensus.state().tokens.has(id),
      `${id} survived the recovery or was acknowledged, but is lost`,
    )
}

test("a recovery keeps the survivor's log and all later writes, and returning nodes agree", async () => {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
    await runSeed(seed).catch((thrown: unknown) => {
      throw new Error(`SEED=${seed} SEEDS=1: ${thrown instanceof Error ? thrown.stack : thrown}`)
    })
  }
})

test.run()
