/**
 * Kills nine nodes one at a time down to one, picking the leader half of the time, and then restarts them. Automatic
 * voter management must preserve the quorum. Writes may fail only while a majority of the voters is down.
 */
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../../cli/demo/demo-node.ts'
import { type Prng, prng } from '../../harness/prng.ts'
import { WatchedVoters } from '../voters.ts'
import { type ChaosOptions, timed } from './options.ts'

const COUNT = 9
const VOTERS = 5
const WRITE_WITHIN_MS = 10_000
/** One change replaces a dead voter, and one more may swap a voter for a better spread. */
const CHANGES_PER_STEP_MAX = 2

export const quorum = async ({ seed }: ChaosOptions): Promise<void> => {
  const voters = await WatchedVoters.start(COUNT)
  const rng = prng(seed, 'quorum')
  const killed: DemoNode[] = []
  try {
    assert.is(voters.voters.length, VOTERS)
    await timed('a graceful stop and a drain transfer leadership', () => checkPlannedTransfers(voters))
    await timed('from nine nodes to one', async () => {
      while (voters.alive.length > 1) killed.push(await killOne(voters, rng))
      assert.not(voters.hasMajority, 'only one of three voters is alive')
    })
    await timed('and back', async () => {
      for (const node of rng.shuffle(killed)) await restart(voters, node)
    })
    assert.is(voters.voters.length, VOTERS)
    await timed(`all nodes have the ${voters.accepted.length} accepted writes`, () =>
      voters.checkNoWriteLost(),
    )
    console.log(`  ${voters.history.length - 1} voter changes since the cluster was created`)
  } finally {
    await voters.stop()
  }
}

/**
 * Stops the leader gracefully, then drains the next one. Each must transfer leadership, which takes exactly one term.
 */
const checkPlannedTransfers = async (voters: WatchedVoters): Promise<void> => {
  await checkTransfer(voters, 'is stopped', leader => leader.stop())
  for (const node of voters.cluster.nodes) if (node.hasEnded()) await voters.revive(node)
  await voters.settled()
  await checkTransfer(voters, 'is drained', async leader => {
    const client = leader.client(AbortSignal.timeout(WRITE_WITHIN_MS))
    await client.drain(leader.name)
    await voters.leadershipAfter(leader)
    await voters.activate(leader)
  })
}

const checkTransfer = async (
  voters: WatchedVoters,
  what: string,
  act: (leader: DemoNode) => Promise<void>,
): Promise<void> => {
  const before = await voters.leadership()
  assert.ok(before, 'there is a leader')
  const acting = act(before.leader)
  const tookMs = await voters.write()
  await acting
  const after = await voters.leadershipAfter(before.leader)
  assert.is.not(tookMs, null)
  assert.is(after.term, before.term + 1, `${before.leader.name} ${what}: one term`)
  console.log(
    `  ${before.leader.name} ${what}: ${after.leader.name} leads, write accepted after ${tookMs?.toFixed(0)} ms`,
  )
}

const killOne = async (voters: WatchedVoters, rng: Prng): Promise<DemoNode> => {
  const leader = (await voters.leadership())?.leader ?? null
  const victim = (rng.chance(0.5) ? leader : null) ?? rng.pick(voters.alive)
  const role = victim === leader ? 'leader' : voters.voters.includes(victim) ? 'voter' : 'learner'
  victim.kill()
  while (!victim.hasEnded()) await new Promise(resolve => setImmediate(resolve))
  await step(voters, `${victim.name} dies (${role})`)
  return victim
}

const restart = async (voters: WatchedVoters, node: DemoNode): Promise<void> => {
  await voters.revive(node)
  await step(voters, `${node.name} is back`)
}

/**
 * Checks that writes are accepted if and only if a majority of the voters is alive. Then waits for the voter set to
 * settle.
 */
export const step = async (voters: WatchedVoters, what: string): Promise<void> => {
  const { hasMajority, history } = voters
  const changesBefore = history.length
  const tookMs = hasMajority ? await voters.write() : null
  if (hasMajority) assert.is.not(tookMs, null, `${what}: a write is accepted`)
  else assert.ok(await voters.refuses(), `${what}: writes are rejected`)
  await voters.settled()
  const changeCount = history.length - changesBefore
  assert.ok(changeCount <= CHANGES_PER_STEP_MAX, `${what}: ${changeCount} changes`)
  const write = tookMs === null ? 'no quorum, rejected' : `write accepted after ${tookMs.toFixed(0)} ms`
  console.log(
    `  ${what.padEnd(24)} ${write.padEnd(32)} ${changeCount} changes, voters ${history.at(-1)?.join(' ')}`,
  )
}
