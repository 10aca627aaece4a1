// The protocol with many members, on virtual time. `npm run bench -- membership-scale` does the same with a thousand.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { alarms, connectionCounts, detection, joining, median, traffic } from '../../harness/fleet/trials.ts'

const SEEDS = [0, 1, 2, 3, 4]
const MINUTE_MS = 60_000
const each = (size: number, measure: (trial: { size: number; seed: number; lossRate: number }) => number) =>
  median(SEEDS.map(seed => measure({ size, seed, lossRate: 0 })))

test('a frozen member is detected within 2 s, by a hundred members as by ten', () => {
  const [ten, hundred] = [10, 100].map(size => each(size, trial => detection(trial, 'freeze').allMs))
  assert.ok(hundred! < 1.5 * ten! && hundred! < 2_000, `${ten} and ${hundred} ms`)
})

test('a killed member is detected by a hundred members within 150 ms', () => {
  const hundred = each(100, trial => detection(trial, 'crash').allMs)
  assert.ok(hundred < 150, `${hundred} ms`)
})

test('with 10 % message loss only failed members are declared dead', () => {
  for (const seed of SEEDS) {
    const { allMs, falseDeaths } = detection({ size: 50, seed, lossRate: 0.1 }, 'freeze')
    assert.ok(allMs < 4_000, `seed ${seed}: ${allMs} ms`)
    assert.is(falseDeaths, 0, `seed ${seed}`)
  }
})

test('join time grows at most logarithmically with the cluster size', () => {
  const [few, many] = [20, 200].map(size => each(size, joining))
  assert.ok(many! <= (few! * Math.log(200)) / Math.log(20), `${few} and ${many} ms`)
})

test('a member sends the same bytes per second among a hundred as among ten', () => {
  const [ten, hundred] = [10, 100].map(size => traffic({ size, seed: 1, lossRate: 0 }, 20_000).mean)
  assert.ok(hundred! < 1.2 * ten!, `${ten} and ${hundred} bytes/s`)
})

for (const kind of ['late', 'standing'] as const)
  test(`no healthy member is declared dead with 10 % message loss and one in twenty ${kind} by 2 s`, () => {
    const found = alarms({
      size: 20,
      seed: 1,
      lossRate: 0.1,
      forMs: 30 * MINUTE_MS,
      slowShare: 0.05,
      slowness: { kind, ms: 2_000 },
      isLifeguardOff: false,
    })
    assert.is(found.ofHealthy, 0)
    assert.ok(found.suspicions > 0, 'there were false suspicions')
  })

test('in an idle cluster of two hundred a member sends to 2 log n others', () => {
  const { most, dialled } = connectionCounts({ size: 200, seed: 1, lossRate: 0 }, 30_000)
  assert.ok(most <= 16, `${most} connections`)
  assert.is(dialled, 0)
})

test('the same seed gives the same results', () => {
  const history = () => detection({ size: 30, seed: 5, lossRate: 0.1 }, 'freeze')
  assert.equal(history(), history())
})

test.run()
