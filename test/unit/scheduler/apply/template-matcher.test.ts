import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { templateMatcher } from '../../../../scheduler/apply/workloads/history.ts'
import { type PodTemplate, sameTemplate } from '../../../../scheduler/index.ts'
import { container, spec } from '../fixtures.ts'

// Few values, so that equal templates are common.
const containers = fc
  .record({ image: fc.constantFrom('a', null), env: fc.constantFrom({}, { A: '1' }, { A: '2' }) })
  .map(facts => container(structuredClone({ ...facts })))
const templates = fc
  .tuple(
    fc.array(containers, { minLength: 1, maxLength: 2 }),
    fc.constantFrom({}, { mayReachNode: true }, { hostname: 'h' }),
  )
  .map(([list, more]) => ({ ...spec().pod, containers: list, ...more }) as PodTemplate)

test('the matcher of the version history agrees with sameTemplate, whichever template it is primed with', () => {
  fc.assert(
    fc.property(templates, templates, templates, (pod, recent, other) => {
      const matches = templateMatcher(pod, recent)
      assert.is(matches(other), sameTemplate(other, pod))
      assert.is(matches(structuredClone(pod)), true)
    }),
    { numRuns: 300 },
  )
})

test.run()
