/**
 * Leaving a cluster permanently, with real daemons: the leave is acknowledged, and the machine can join again as a new
 * member.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster } from '../harness/local-cluster.ts'
import { until } from '../harness/run-command.ts'

const WITHIN_MS = 20_000
const START_MS_MAX = 60_000
const soon = () => AbortSignal.timeout(WITHIN_MS)

test('a node that leaves gets an acknowledgement and exits, and its data directory can be reused', async () => {
  const cluster = await LocalCluster.start(4)
  try {
    const [ash, doug] = [cluster.node(0), cluster.node(3)]
    await doug.client(soon()).leave()
    await until('doug to exit', WITHIN_MS, () => doug.hasEnded() || null)
    assert.not.ok(existsSync(join(doug.directory, 'node.json')), 'the membership record is removed')
    await until('ash to list doug as left', WITHIN_MS, async () => {
      const nodes = await ash.client(soon()).nodes()
      return nodes.find(node => node.name === 'doug')?.state === 'left' || null
    })
    const token = await cluster.createToken(1)
    doug.start({ runtime: 'process', join: ash.peerAddress, token })
    await doug.ready(AbortSignal.timeout(START_MS_MAX))
    await until('doug to count four live nodes', WITHIN_MS, async () => {
      const { nodes } = await doug.client(soon()).status()
      return nodes.alive === 4 || null
    })
  } finally {
    await cluster.stop()
  }
})

test.run()
