import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { inStartOrder } from '../../../cli/start-order.ts'

const order = (dependencies: Readonly<Record<string, string | readonly string[]>>): readonly string[] =>
  inStartOrder(
    Object.entries(dependencies).map(([name, dependsOn]) => ({
      name,
      value: { dependsOn },
      isStopped: false,
      at: 'web.yaml:1',
    })),
  ).map(({ name }) => name)

test('a workload comes after its dependencies, and otherwise in file order', () => {
  const files = { 'shop/web': ['api', 'cache'], 'shop/api': 'db', other: [], 'shop/db': [], 'shop/cache': [] }
  assert.equal(order(files), ['shop/db', 'shop/api', 'shop/cache', 'shop/web', 'other'])
  assert.equal(order({ web: 'elsewhere' }), ['web'])
})

test('a dependency cycle is rejected', () => {
  assert.throws(() => order({ a: 'b', b: 'c', c: 'b' }), /b depends on c depends on b; nothing was changed/)
})

test.run()
