/** Runs the scenario of `npm run chaos -- pair`. */
import { test } from 'uvu'
import { pair } from '../scenarios/verdicts/pair.ts'

test(
  'a two-node cluster survives the loss of its learner, and needs tutti recover after the loss of its voter',
  pair,
)

test.run()
