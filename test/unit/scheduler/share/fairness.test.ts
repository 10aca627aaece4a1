/** Compares mean shares on saturated clusters with progressive filling. */
import assert from 'node:assert/strict'
import { test } from 'uvu'
import { BusyCluster, fairShares } from './busy-cluster.ts'

const CLUSTERS = 200
const TENANTS = 5
const WARM_UP_CYCLES = 40
const CYCLES = 80
const DEVIATION_MAX = 0.05

test('the shares of a thousand tenants on saturated clusters match progressive filling', () => {
  let worst = { deviation: 0, name: '' }
  for (let seed = 1; seed <= CLUSTERS; seed++) {
    const cluster = new BusyCluster(seed, TENANTS)
    for (let cycle = 0; cycle < WARM_UP_CYCLES; cycle++) cluster.cycle()
    const means = cluster.kinds.map(() => 0)
    for (let cycle = 0; cycle < CYCLES; cycle++) {
      cluster.cycle()
      for (const [index, share] of cluster.shares.entries()) means[index]! += share / CYCLES
    }
    for (const [index, fair] of fairShares(cluster.kinds, cluster.total).entries()) {
      const deviation = Math.abs(means[index]! - fair)
      if (deviation > worst.deviation) worst = { deviation, name: `tenant ${index} of cluster ${seed}` }
    }
  }
  const text = `worst deviation: ${(100 * worst.deviation).toFixed(1)} % of the cluster, ${worst.name}`
  console.log(text)
  assert.ok(worst.deviation <= DEVIATION_MAX, text)
})

test.run()
