import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { criticalRegionOf } from '../../../../node/api/operations/quorum.ts'
import type { ViewInput } from '../../../../node/api/operations/view-input.ts'
import type { Node } from '../../../../scheduler/index.ts'

/** `eu!` is a voter in region eu, `us` a learner in region us, `!` a voter without a region. */
const criticalIn = (...regions: readonly string[]) => {
  const nodes = regions.map((region, at) => ({
    id: `n${at}`,
    state: 'alive',
    labels: region === '!' || region === '' ? {} : { region: region.replace('!', '') },
  }))
  const voters = nodes.filter((_, at) => regions[at]!.endsWith('!')).map(({ id }) => id)
  const state = { nodes: new Map(nodes.map(node => [node.id, node as unknown as Node])) }
  return criticalRegionOf({ status: { voters }, state } as unknown as ViewInput)
}

test('with two regions, the one with the majority of the voters is critical', () => {
  assert.equal(criticalIn('eu!', 'eu!', 'us!', 'us'), { name: 'eu', others: ['us'] })
  assert.equal(criticalIn('eu', 'us!'), { name: 'us', others: ['eu'] })
})

test('no region is critical with three regions, one region or none', () => {
  assert.is(criticalIn('eu!', 'us!', 'asia!', 'eu'), null)
  assert.is(criticalIn('eu!', 'eu!', 'eu!'), null)
  assert.is(criticalIn('!', '!', '!'), null)
  assert.is(criticalIn('eu!', 'us!', '!'), null, 'a node without a region counts as a separate region')
})

test.run()
