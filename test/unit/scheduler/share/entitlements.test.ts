/** The share of the cluster that each tenant is entitled to. */
import assert from 'node:assert/strict'
import { test } from 'uvu'
import { partsOf, type Resources, type Tenant } from '../../../../scheduler/index.ts'

const of = (cpu: number, memory: number = cpu): Resources => ({ cpuMillis: cpu, memoryBytes: memory })
const tenant = (name: string, facts: Partial<Tenant> = {}): Tenant => ({
  name,
  weight: 1,
  used: of(0),
  ...facts,
})
const formatShares = (tenants: readonly Tenant[]): Record<string, string> =>
  Object.fromEntries(
    [...partsOf(tenants, of(100))].map(([name, { share, by }]) => [
      name,
      `${Math.round(share * 100)} by ${by}`,
    ]),
  )

test('weights divide what remains after guarantees and limits', () => {
  assert.deepEqual(formatShares([tenant('a'), tenant('b', { weight: 3 })]), {
    a: '25 by weight',
    b: '75 by weight',
  })
  assert.deepEqual(formatShares([tenant('a', { limit: of(10) }), tenant('b'), tenant('c')]), {
    a: '10 by limit',
    b: '45 by weight',
    c: '45 by weight',
  })
  assert.deepEqual(formatShares([tenant('a', { guarantee: of(60, 0) }), tenant('b'), tenant('c')]), {
    a: '60 by guarantee',
    b: '20 by weight',
    c: '20 by weight',
  })
})

test("nested tenants divide their parent's share", () => {
  const tenants = [tenant('ops'), tenant('eng/dev', { weight: 3 }), tenant('eng/qa', { weight: 2 })]
  const outer = { ops: '50 by weight', eng: '50 by weight' }
  assert.deepEqual(formatShares(tenants), { ...outer, 'eng/dev': '30 by weight', 'eng/qa': '20 by weight' })
  assert.deepEqual(
    formatShares([...tenants, tenant('eng')]),
    { ...outer, 'eng/dev': '25 by weight', 'eng/qa': '17 by weight' },
    'eng itself competes with its children',
  )
})

test.run()
