/**
 * Nine nodes in three zones. Each zone in turn dies at once. Writes must continue, and the voters must spread out again
 * when the zone returns.
 */
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../../cli/demo/demo-node.ts'
import { WatchedVoters } from '../voters.ts'
import { timed } from './options.ts'
import { step } from './quorum.ts'

const COUNT = 9
const ZONES = ['north', 'south', 'west'] as const

const zoneOf = (position: number): string => ZONES[position % ZONES.length] as string

export const zones = async (): Promise<void> => {
  const voters = await WatchedVoters.start(COUNT, position => [`zone=${zoneOf(position)}`])
  try {
    assert.is(spread(voters), '2,2,1')
    for (const zone of ZONES)
      await timed(`${zone} is lost and comes back`, async () => {
        const lost = voters.cluster.nodes.filter((_, position) => zoneOf(position) === zone)
        await loseAll(voters, lost, zone)
        for (const node of lost) await voters.revive(node)
        await step(voters, `${zone} is back`)
        assert.is(spread(voters), '2,2,1')
      })
    await timed(`all nodes have the ${voters.accepted.length} accepted writes`, () =>
      voters.checkNoWriteLost(),
    )
    console.log(`  ${voters.history.length - 1} voter changes since the cluster was created`)
  } finally {
    await voters.stop()
  }
}

const loseAll = async (voters: WatchedVoters, lost: readonly DemoNode[], zone: string): Promise<void> => {
  const leader = (await voters.leadership())?.leader ?? null
  for (const node of lost) node.kill()
  while (!lost.every(node => node.hasEnded())) await new Promise(resolve => setImmediate(resolve))
  await step(voters, `${zone} dies${leader !== null && lost.includes(leader) ? ' (leader)' : ''}`)
  assert.is(spread(voters), '3,2', 'the lost voters are replaced from the two remaining zones')
  assert.not(voters.voters.some(node => lost.includes(node)))
}

/** Returns the number of voters per zone, in descending order. */
const spread = ({ cluster, voters }: WatchedVoters): string =>
  ZONES.map(zone => voters.filter(node => zoneOf(cluster.nodes.indexOf(node)) === zone).length)
    .filter(count => count > 0)
    .sort((left, right) => right - left)
    .join()
