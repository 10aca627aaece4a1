/** The limits of site rules: which rules a node rejects, and how much memory and CPU time clients can consume. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { Passwords } from '../../../node/network/sites/rules/passwords.ts'
import { RateLimits } from '../../../node/network/sites/rules/rate-limit.ts'
import { findRuleProblem } from '../../../node/network/sites/rules/validate.ts'
import type { SiteRule } from '../../../scheduler/index.ts'

const BCRYPT = '$2y$05$c4WoMPo3SXsafkva.HHa6uXQZWr7oboPiC2bT/r7q1BB8I2s0BRqC'

test('invalid site rules are reported, without quoting a password', () => {
  const rules: readonly SiteRule[] = [
    { type: 'basic-auth', users: ['ann:secret'] },
    { type: 'basic-auth', users: [`ann:${BCRYPT.replace('05', '15')}`] },
    { type: 'forward-auth', url: 'file:///secret' },
    { type: 'forward-auth', url: 'http://ann:secret@auth' },
    { type: 'ip-filter', allow: ['010.0.0.1'] },
    { type: 'ip-filter', allow: '10.0.0.1' as never },
    { type: 'redirect', to: '/', status: 200 },
    { type: 'headers', response: { 'x-a': 'b\r\nx-c: d' } },
    { type: 'headers', request: { ':path': '/' } },
    { type: 'headers', request: Object.fromEntries(Array.from({ length: 201 }, (_, at) => [`x-${at}`, ''])) },
    { type: 'rate-limit', requests: 0, periodMs: 1, burst: 1 },
    ...['(?=a)', '\\pL', 'é', '(abc){1000}', `(${'a'.repeat(500)}){1000}`].map(
      pattern => ({ type: 'rewrite', pattern, to: '' }) as const,
    ),
  ]
  for (const rule of rules)
    assert.not.match(findRuleProblem({ rules: [rule] }) ?? 'secret', 'secret', JSON.stringify(rule))
  const uuid = '^/[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$'
  assert.is(findRuleProblem({ pathPattern: uuid, trustedProxies: ['::/0', '::ffff:10.0.0.0/104'] }), null)
})

test('a token bucket refills at its rate, and a flood of clients resets no limit of another site', () => {
  let nowMs = 0.1
  const limits = new RateLimits({ monotonicMs: () => nowMs }, 100)
  const rule = { type: 'rate-limit', requests: 3, periodMs: 1_000, burst: 3 } as const
  const admitted = (): number => [1, 2, 3, 4, 5].filter(() => limits.take('quiet', 'ann', rule) === 0).length
  assert.is(admitted(), 3)
  for (let client = 0; client < 1_000; client++) limits.take('flooded', `${client}`, rule)
  assert.ok(limits.size <= 100, `${limits.size} buckets`)
  assert.is(admitted(), 0)
  nowMs += 400
  assert.is(admitted(), 1)
  nowMs += 60_000
  assert.is(admitted(), 3)
})

test("wrong passwords fill only their own namespace's queue, and a cached password skips the queue", async () => {
  const passwords = new Passwords(systemClock())
  const order: string[] = []
  const verify = async (password: string, namespace: string) => {
    const verdict = await passwords.verify(BCRYPT, Buffer.from(password), { namespace, client: 'one' })
    order.push(password)
    return verdict
  }
  try {
    assert.is(await verify('myPassword', 'red'), 'right')
    const flood = Array.from({ length: 30 }, (_, at) => verify(`wrong ${at}`, 'red'))
    assert.equal(await Promise.all([verify('myPassword', 'red'), verify('other', 'blue')]), [
      'right',
      'wrong',
    ])
    assert.ok(
      order.lastIndexOf('myPassword') < order.indexOf('wrong 0'),
      'the cached password is verified first',
    )
    assert.not.ok(order.includes('wrong 2'), 'the other namespace did not wait for the flood')
    assert.is(await flood.at(-1), 'busy')
  } finally {
    passwords.stop()
  }
})

test.run()
