/**
 * Compares mean shares on saturated clusters with progressive filling, using the leader's real offers and plans.
 * `node tenants.test.ts 200` runs a thousand tenants, which takes several minutes.
 */
import assert from 'node:assert/strict'
import { test } from 'uvu'
import { fairShares } from '../share/busy-cluster.ts'
import { FullCluster } from './full-cluster.ts'

const CLUSTERS = Number(process.argv[2] ?? 4)
const TENANTS = 5
const WARM_UP_STEPS = 40
const STEPS = 80
const DEVIATION_MAX = 0.05

test('the shares of frameworks and jobs on saturated clusters match progressive filling', () => {
  const found: { readonly deviation: number; readonly name: string }[] = []
  for (let seed = 1; seed <= CLUSTERS; seed++) {
    const cluster = new FullCluster(seed, TENANTS)
    for (let step = 0; step < WARM_UP_STEPS; step++) cluster.step()
    const means = cluster.kinds.map(() => 0)
    for (let step = 0; step < STEPS; step++) {
      cluster.step()
      for (const [index, share] of cluster.shares.entries()) means[index]! += share / STEPS
    }
    for (const [index, fair] of fairShares(cluster.kinds, cluster.total).entries())
      found.push({
        deviation: Math.abs(means[index]! - fair),
        name: `tenant ${index} of cluster ${seed}`,
      })
  }
  const worst = found.toSorted((a, b) => b.deviation - a.deviation)[0]!
  const text = `worst deviation: ${(100 * worst.deviation).toFixed(1)} % of the cluster, ${worst.name}`
  console.log(text)
  assert.ok(worst.deviation <= DEVIATION_MAX, text)
})

test.run()
