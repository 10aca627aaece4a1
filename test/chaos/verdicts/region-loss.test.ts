/** The short version of `npm run chaos -- region-loss`. */
import { test } from 'uvu'
import { regionLoss } from '../scenarios/verdicts/region-loss.ts'

test("a service fails over within ten seconds when the leader's region is partitioned", () =>
  regionLoss({ isLong: false }))

test.run()
