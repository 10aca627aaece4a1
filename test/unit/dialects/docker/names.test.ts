/** Names of containers that clients create. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Caller } from '../../../../node/api/requests/request.ts'
import { checkFreeName, randomName } from '../../../../node/dialects/docker/containers/lifecycle/names.ts'
import { DockerWorld } from './world.ts'

const { state } = new DockerWorld().init('ash').apply({ count: 2 }).settle()
const caller = (namespace: string | null): Caller => ({ name: 'kim', namespace }) as Caller

test('a name is available unless a workload or container uses it', () => {
  assert.is(checkFreeName(state, 'db', caller(null)), 'db')
  assert.is(checkFreeName(state, 'web', caller('prod')), 'prod/web')
  for (const name of ['web', 'web.2'])
    assert.throws(
      () => checkFreeName(state, name, caller(null)),
      /"\/web.*" is already in use by container "[0-9a-f]{64}"/,
    )
})

test("a name must match Docker's pattern", () => {
  for (const name of ['x', '-x', 'a b', 'a/b/c'])
    assert.throws(() => checkFreeName(state, name, caller(null)), /Invalid container name/, name)
})

test('an unnamed container gets an unused two-word name', () => {
  const name = randomName(state, () => '0000002a-0000')
  assert.match(name, /^[a-z]+_[a-z]+$/)
  const taken = new DockerWorld().init('ash').apply({ name, count: 1 }).settle()
  assert.is(
    randomName(taken.state, () => '0000002a-0000'),
    `${name}2`,
  )
})

test.run()
