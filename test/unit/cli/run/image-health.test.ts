/** How the flags of `tutti run` enable the HEALTHCHECK of the image. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Flags } from '../../../../cli/command.ts'
import { withImageHealth } from '../../../../cli/run/image-health.ts'

const [ON, OFF] = [new Flags({ healthcheck: true }), new Flags({ healthcheck: false })]
const workload = (container: object = {}) => ({ pod: { containers: [{ image: 'app', ...container }] } })

test("timings without a check apply to the image's check", () => {
  const labels = { 'tutti.healthcheck': 'image', 'tutti.healthcheck.interval': '2s' }
  assert.equal(withImageHealth(workload({ health: { interval: '2s' } }), ON), { ...workload(), labels })
})

test('another check, a batch and --no-healthcheck leave the image’s check off', () => {
  for (const given of [workload({ health: { http: '/' } }), { ...workload(), kind: 'batch' }])
    assert.is(withImageHealth(given, ON), given)
  assert.equal(withImageHealth(workload(), OFF), workload())
  assert.throws(() => withImageHealth(workload({ health: { interval: '2s' } }), OFF), /conflicts/)
})

test.run()
