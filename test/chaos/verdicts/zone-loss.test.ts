/** The short version of `npm run chaos -- zone-loss`. */
import { test } from 'uvu'
import { zoneLoss } from '../scenarios/verdicts/zone-loss.ts'

test('a brief zone partition moves no pod, and a dead zone fails over after the zone-loss delay', () =>
  zoneLoss({ isLong: false }))

test.run()
