/** The short version of `npm run chaos -- flapping`. */
import { test } from 'uvu'
import { flapping } from '../scenarios/verdicts/flapping.ts'

test('a flapping node gets new pods only after its probation', () => flapping({ times: 2 }))

test.run()
