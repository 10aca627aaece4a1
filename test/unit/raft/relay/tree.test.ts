import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { placeInTree, type TreeNode } from '../../../../raft/relay/tree.ts'

const direct = (id: string): TreeNode => ({ id, upstream: null, isFit: true })
const below = (id: string, upstream: string): TreeNode => ({ id, upstream, isFit: true })
const unfit = (node: TreeNode): TreeNode => ({ ...node, isFit: false })

test('a learner gets the least busy direct peer as its upstream', () => {
  const nodes = [direct('a'), direct('b'), direct('c'), below('x', 'a'), direct('n')]
  assert.is(placeInTree(nodes, 'n', 2)?.upstreams[0], 'b')
  assert.is(placeInTree(nodes, 'n', 2)?.depth, 2)
})

test('if all direct peers are full, a learner pulls from another learner', () => {
  const nodes = [direct('a'), direct('b'), below('x', 'a'), below('y', 'b'), direct('n')]
  const position = placeInTree(nodes, 'n', 1)
  assert.is(position?.upstreams[0], 'x')
  assert.is(position?.depth, 3)
})

test('spare upstreams are direct peers, and differ between learners', () => {
  const nodes = [direct('a'), direct('b'), direct('c'), direct('d'), unfit(direct('e'))]
  const first = placeInTree([...nodes, direct('n')], 'n', 4)?.upstreams.slice(1) ?? []
  const second = placeInTree([...nodes, below('n', 'a'), direct('m')], 'm', 4)?.upstreams.slice(1) ?? []
  assert.is(first.length, 2)
  assert.is(second.length, 2)
  assert.not.equal(first, second)
  assert.not.ok([...first, ...second].includes('e'))
})

test('without a fit node that has spare fan-out, there is no upstream', () => {
  assert.is(placeInTree([direct('n')], 'n', 4), null)
  assert.is(placeInTree([unfit(direct('a')), direct('n')], 'n', 4), null)
  assert.is(placeInTree([direct('a'), unfit(below('x', 'a')), direct('n')], 'n', 1), null)
})

test('a learner never gets itself, a cycle, or a node without a known path as upstream', () => {
  const own = [direct('a'), below('x', 'n'), below('y', 'x'), below('z', 'a'), direct('n')]
  assert.equal(placeInTree(own, 'n', 1)?.upstreams, ['z', 'a'])
  const lost = [below('x', 'y'), below('y', 'x'), below('z', 'gone'), direct('n')]
  assert.is(placeInTree(lost, 'n', 9), null)
})

test('in a growing tree, each node has a path to the leader and at most fanOut downstreams', () => {
  const grown = fc.record({ roots: fc.integer({ min: 1, max: 6 }), fanOut: fc.integer({ min: 1, max: 5 }) })
  fc.assert(
    fc.property(grown, fc.integer({ min: 1, max: 60 }), ({ roots, fanOut }, learners) => {
      const nodes = Array.from({ length: roots }, (_, position) => direct(`r${position}`))
      for (let i = 0; i < learners; i++) {
        const position = placeInTree([...nodes, direct(`n${i}`)], `n${i}`, fanOut)
        assert.ok(position, 'a deeper level always has spare fan-out')
        nodes.push(below(`n${i}`, position.upstreams[0]!))
      }
      for (const { id } of nodes)
        assert.ok(
          nodes.filter(({ upstream }) => upstream === id).length <= fanOut,
          `${id} has at most fanOut downstreams`,
        )
      const depthMax = Math.max(...nodes.map(node => depthOf(nodes, node)))
      assert.ok(fanOut === 1 || depthMax <= 2 + Math.log(learners / roots + 1) / Math.log(fanOut) + 1)
    }),
  )
})

const depthOf = (nodes: readonly TreeNode[], { upstream }: TreeNode): number =>
  upstream === null ? 1 : 1 + depthOf(nodes, nodes.find(({ id }) => id === upstream)!)

test.run()
