/** The type of `State.objects` offers no iteration. This keeps its one escape hatch from spreading. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { FILES, textOf } from './sources.ts'

test('only snapshots and forks scan the whole object table', () => {
  const users = FILES.filter(file => !file.startsWith('test/') && /\ballObjects\(/.test(textOf(file)))
  assert.equal(
    users.sort(),
    ['scheduler/apply/fork.ts', 'scheduler/state/snapshot.ts'],
    'use defineKind or defineFilter',
  )
})

test.run()
