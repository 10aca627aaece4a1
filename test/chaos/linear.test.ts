import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { runLinear } from './scenarios/linear.ts'

const SECONDS = 30
const AT_LEAST = { operations: 501, faultKinds: 3 }

test('the client history is linearizable while five nodes are killed, paused and partitioned', async () => {
  const lines: string[] = []
  const result = await runLinear({
    seconds: SECONDS,
    atLeast: AT_LEAST,
    clients: 16,
    seed: 3,
    log: line => lines.push(line),
  })
  const output = lines.join('\n')
  assert.equal(result.verdict.type, 'linearizable', `${output}\n${JSON.stringify(result.verdict)}`)
  assert.equal(result.lost, [], output)
  assert.ok(
    result.counts.done >= AT_LEAST.operations,
    `only ${result.counts.done} operations succeeded\n${output}`,
  )
  assert.ok(result.faults.size >= AT_LEAST.faultKinds, output)
})

test.run()
