/** Startup dependencies in a workload file. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { parseWorkload } from '../../../harness/docs/workload-schema.ts'

const read = (fields: object) => {
  const parsed = parseWorkload({ name: 'web', pod: { containers: [{ image: 'nginx' }] }, ...fields })
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.issues))
  const { dependsOn, dependsOnSuccess } = parsed.spec
  return { dependsOn, dependsOnSuccess }
}

test('dependsOnSuccess implies dependsOn, without duplicates', () => {
  const both = { dependsOn: ['db', 'migrate'], dependsOnSuccess: ['migrate'] }
  assert.equal(read({ dependsOn: 'db', dependsOnSuccess: 'migrate' }), both)
  assert.equal(read(both), both)
  assert.equal(read({ dependsOnSuccess: [] }), { dependsOn: undefined, dependsOnSuccess: undefined })
})

test.run()
