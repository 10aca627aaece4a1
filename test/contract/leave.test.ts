/**
 * Leaving a cluster permanently, with real daemons: the leave is acknowledged, and the machine can join again as a new
 * member.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster } from '../harness/local-cluster.ts'

const WITHIN_MS = 20_000
const soon = () => AbortSignal.timeout(WITHIN_MS)

const until = async (condition: () => boolean): Promise<void> => {
  const deadlineMs = performance.now() + WITHIN_MS
  while (!condition()) {
    assert.ok(performance.now() < deadlineMs, 'the condition is met before the deadline')
    await new Promise(resolve => setTimeout(resolve, 50))
  }
}

test('a node that leaves gets an acknowledgement and exits, and its data directory can be reused', async () => {
  const cluster = await LocalCluster.start(4)
  try {
    const [ash, doug] = [cluster.node(0), cluster.node(3)]
    await doug.client(soon()).leave()
    await until(() => doug.hasEnded())
    assert.not.ok(existsSync(join(doug.directory, 'node.json')), 'the membership record is removed')
    const nodes = await ash.client(soon()).nodes()
    assert.is(nodes.find(node => node.name === 'doug')?.state, 'left')
    const token = await cluster.createToken(1)
    doug.start({ runtime: 'process', join: ash.peerAddress, token })
    const status = await doug.ready(soon())
    assert.is(status.nodes.alive, 4)
  } finally {
    await cluster.stop()
  }
})

test.run()
