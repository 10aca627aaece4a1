/**
 * Scripts call the methods of dockerode and docker-py, and a cluster must return what a real engine returned. With
 * arguments such as `dockerode.containers`, only those parts run, and all differences are printed.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { diffSteps, toStep } from './libraries/differences.ts'
import { PART_STAGES, PARTS } from './libraries/parts.ts'
import { readSteps } from './libraries/records.ts'
import { type Server, startCluster } from './subject.ts'

const chosen: readonly string[] = process.argv.slice(2)
let cluster: Server

test.before(async () => {
  cluster = await startCluster()
})

test.after(async () => {
  await cluster?.close()
})

/** Returns one line for each difference, or an empty string if there is none. */
const differencesIn = async (part: string): Promise<string> => {
  const expected = readSteps(part)
  const got = (await PARTS[part]!(cluster)).map(noted => toStep(part, noted, cluster.nodes))
  assert.equal(
    got.map(({ step }) => step),
    expected.map(({ step }) => step),
  )
  return expected.flatMap((step, position) => diffSteps(step, got[position]!)).join('\n')
}

for (const stage of PART_STAGES) {
  const parts = stage.filter(part => chosen.length === 0 || chosen.includes(part))
  const found = new Map<string, Promise<string>>()
  for (const part of parts)
    test(`${part}: a cluster returns the same as a real engine`, async () => {
      for (const each of parts) {
        const differences = found.get(each) ?? differencesIn(each)
        found.set(each, differences)
        // Avoids an unhandled rejection. The part's own test reports the error.
        differences.catch(() => undefined)
      }
      assert.is(await found.get(part), '')
    })
}

test.run()
