/** What a workload file tells of the order in which workloads start. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { parseWorkload } from '../../../node/dialects/native/workload-file.ts'

const read = (fields: object) => {
  const parsed = parseWorkload({ name: 'web', pod: { containers: [{ image: 'nginx' }] }, ...fields })
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.issues))
  const { dependsOn, dependsOnSuccess } = parsed.spec
  return { dependsOn, dependsOnSuccess }
}

test('what must have succeeded is a dependency, too, and is written once', () => {
  const both = { dependsOn: ['db', 'migrate'], dependsOnSuccess: ['migrate'] }
  assert.equal(read({ dependsOn: 'db', dependsOnSuccess: 'migrate' }), both)
  assert.equal(read(both), both)
  assert.equal(read({ dependsOnSuccess: [] }), { dependsOn: undefined, dependsOnSuccess: undefined })
})

test.run()
