// When the cluster orders certificates for its sites, and what happens when an ACME order fails.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { listChallenges } from '../../../node/acme/challenges.ts'
import type { OrderRequest } from '../../../node/acme/client.ts'
import { createDnsRecords } from '../../../node/acme/dns/records.ts'
import { secretNameOf, statusOf } from '../../../node/acme/names.ts'
import { OrderError } from '../../../node/acme/order-error.ts'
import { startRenewal } from '../../../node/acme/renewal.ts'
import type { RenewalInfo } from '../../../node/acme/renewal-info.ts'
import { serveCertificates } from '../../../node/acme/serving.ts'
import { issue } from '../../../node/ca/cluster-ca.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import { fakeLog } from '../../harness/fake-consensus.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'
import { spec } from '../scheduler/fixtures.ts'

const DAY_MS = 86_400_000
const HOUR_MS = 3_600_000
const cluster = generateCluster(0)
const hang = (): Promise<void> => new Promise(() => undefined)

/**
 * Starts the renewal controller with a vault that does not encrypt. `errors` has the ACME server's error for each order
 * in turn. Null, or no entry, issues a certificate.
 */
const start = (errors: (string | null)[] = []) => {
  const log = fakeLog()
  const clock = virtualClock()
  const consensus = log.consensus('ash')
  const orders: string[] = []
  const state = {
    preflightError: null as string | null,
    renewalInfo: null as RenewalInfo | null,
    onOrder: async (_request: OrderRequest): Promise<void> => undefined,
  }
  const vault = {
    seal: async (_name: string, data: Readonly<Record<string, Uint8Array>>) =>
      Object.fromEntries(
        Object.entries(data).map(([key, value]) => [
          key,
          Buffer.concat([Buffer.from('TS1'), value]).toString('base64'),
        ]),
      ),
    open: async ({
      data,
      secret,
    }: {
      readonly data: Readonly<Record<string, string>>
      readonly secret?: true
    }) =>
      new Map(
        Object.entries(data).map(([key, value]) => [
          key,
          Buffer.from(value, 'base64').subarray(secret ? 3 : 0),
        ]),
      ),
  }
  const end = startRenewal({
    consensus,
    vault,
    clock,
    log: silentLog,
    dns: createDnsRecords(clock, silentLog),
    preflight: async () => state.preflightError,
    fetchRenewalInfo: async () => state.renewalInfo,
    async order(request) {
      const { host, server } = request
      orders.push([host, server.directory, server.email].filter(Boolean).join(' '))
      await state.onOrder(request)
      const refusal = errors.shift() ?? null
      if (refusal !== null) throw new Error(refusal)
      const { cert, key } = issue(cluster, { name: host, hosts: [host], nowMs: clock.wallMs() })
      return { certificate: cert, key }
    },
  })
  const put = (name: string, host: string, certificate?: string): void => {
    const sites = [{ host, port: 'http', ...(certificate === undefined ? {} : { certificate }) }]
    const service = { ports: [{ name: 'http', port: 80, targetPort: 80, protocol: 'tcp' as const }] }
    log.commit({
      type: 'workload/Apply',
      atMs: clock.wallMs(),
      spec: { ...spec({ name }), service, sites },
      checkIndex: null,
    })
  }
  /** Advances the clock in 24 steps, and lets promises settle after each step. */
  const pass = async (ms: number): Promise<void> => {
    for (let step = 0; step < 24; step++) {
      clock.advance(ms / 24)
      for (let turn = 0; turn < 20; turn++) await new Promise(resolve => setImmediate(resolve))
    }
  }
  const configure = (values: Readonly<Record<string, string>>): void => {
    const data = Object.fromEntries(
      Object.entries(values).map(([key, value]) => [key, Buffer.from(value).toString('base64')]),
    )
    log.commit({
      type: 'object/Put',
      atMs: clock.wallMs(),
      spec: { type: 'config', name: 'site-authority', data },
      checkIndex: null,
    })
  }
  return {
    log,
    clock,
    consensus,
    vault,
    countOrders: (host: string) => orders.filter(order => order.startsWith(`${host} `)).length,
    orders,
    state,
    put,
    pass,
    configure,
    end,
    status: (host: string) => statusOf(log.state, host),
  }
}

test('each site gets a certificate, which is renewed when a third of its lifetime remains', async () => {
  const { log, orders, put, pass, status, end } = start()
  put('shop', 'shop.example.org')
  put('blog', 'blog.example.org')
  await pass(60_000)
  assert.equal(orders.map(order => order.split(' ')[0]).sort(), ['blog.example.org', 'shop.example.org'])
  assert.ok(log.state.objects.has(`config/${secretNameOf('shop.example.org')}`))
  assert.is(status('shop.example.org')?.problem, null)
  await pass(19 * DAY_MS)
  assert.is(orders.length, 2)
  await pass(2 * DAY_MS)
  assert.is(orders.length, 4)
  end()
})

test('a failed renewal is retried with backoff, and the site keeps its current certificate', async () => {
  const { log, orders, put, pass, status, end } = start([
    null,
    ...Array.from({ length: 50 }, () => 'too many'),
  ])
  put('shop', 'shop.example.org')
  await pass(20 * DAY_MS + HOUR_MS)
  const stored = log.state.objects.get(`config/${secretNameOf('shop.example.org')}`)
  await pass(3 * DAY_MS)
  assert.ok(orders.length > 4 && orders.length < 14, `${orders.length} orders in three days`)
  assert.is(status('shop.example.org')?.problem, 'too many')
  assert.is(log.state.objects.get(`config/${secretNameOf('shop.example.org')}`), stored)
  end()
})

test('no certificate is ordered until the hostname passes the preflight check', async () => {
  const { orders, put, pass, state, status, end } = start()
  state.preflightError = 'shop.example.org has no address in DNS'
  put('shop', 'shop.example.org')
  await pass(HOUR_MS)
  assert.equal([orders.length, status('shop.example.org')?.problem], [0, state.preflightError])
  state.preflightError = null
  await pass(120_000)
  assert.is(orders.length, 1)
  end()
})

test('a custom ACME server gets orders for private hostnames too, and directory "off" disables orders', async () => {
  const { orders, put, pass, configure, end } = start()
  put('shop', 'shop.internal')
  put('any', '')
  put('wild', '*.example.org')
  put('own', 'own.example.org', 'front-tls')
  configure({ directory: 'off' })
  await pass(60_000)
  assert.equal(orders, [])
  configure({ directory: 'https://ca.internal/acme\n', email: 'me@example.org' })
  await pass(60_000)
  // A site whose certificate secret does not exist gets an order too.
  assert.equal(orders.sort(), [
    'own.example.org https://ca.internal/acme me@example.org',
    'shop.internal https://ca.internal/acme me@example.org',
  ])
  end()
})

test('a change of the ACME settings retries a failed order at once', async () => {
  const { orders, put, pass, configure, end } = start(['unknown account', null])
  put('shop', 'shop.example.org')
  await pass(60_000)
  assert.is(orders.length, 1)
  configure({ email: 'me@example.org' })
  await pass(60_000)
  assert.is(orders.length, 2)
  end()
})

test('only the leader orders certificates', async () => {
  const { consensus, orders, put, pass, end } = start()
  consensus.pretend({ role: 'follower' })
  put('shop', 'shop.example.org')
  await pass(60_000)
  assert.is(orders.length, 0)
  consensus.pretend({ role: 'leader', term: 2 })
  await pass(60_000)
  assert.is(orders.length, 1)
  end()
})

test('a rate limit delays only its own hostname until Retry-After, even across new settings and leaders', async () => {
  const { clock, consensus, state, put, pass, configure, countOrders, status, end } = start()
  const retryAtMs = 34 * HOUR_MS
  state.onOrder = async ({ host }) => {
    if (host === 'shop.example.org' && clock.wallMs() < retryAtMs)
      throw new OrderError('too many certificates', { isTransient: true, retryAtMs })
  }
  put('shop', 'shop.example.org')
  await pass(60_000)
  put('blog', 'blog.example.org')
  configure({ email: 'me@example.org' })
  consensus.pretend({ term: 2 })
  await pass(33 * HOUR_MS)
  assert.is(status('blog.example.org')?.problem, null)
  assert.equal([countOrders('shop.example.org'), status('shop.example.org')?.nextMs], [1, retryAtMs])
  await pass(2 * HOUR_MS)
  assert.equal([countOrders('shop.example.org'), status('shop.example.org')?.problem], [2, null])
  end()
})

test('the rate limit of one ACME server does not apply to another', async () => {
  const { state, put, pass, configure, status, end } = start()
  state.onOrder = async ({ server }) => {
    if (!server.directory.includes('other'))
      throw new OrderError('no', { isTransient: true, retryAtMs: DAY_MS })
  }
  put('shop', 'shop.example.org')
  await pass(60_000)
  configure({ directory: 'https://other.example.org/acme' })
  await pass(60_000)
  assert.is(status('shop.example.org')?.problem, null)
  end()
})

test('hanging orders block neither a renewal nor an order in another namespace', async () => {
  const { clock, state, put, pass, countOrders, orders, end } = start()
  put('red/old', 'old.example.org')
  await pass(60_000)
  state.onOrder = async ({ host }) => (host.startsWith('slow') ? hang() : undefined)
  for (let at = 0; at < 40; at++) put(`red/slow-${at}`, `slow-${at}.example.org`)
  await pass(60_000)
  put('blue/new', 'new.example.org')
  await pass(60_000)
  assert.is(countOrders('new.example.org'), 1)
  assert.is(orders.filter(order => order.startsWith('slow')).length, 8)
  clock.advance(20 * DAY_MS)
  await pass(60_000)
  assert.is(countOrders('old.example.org'), 2)
  end()
})

test('a failed status write does not cause repeated orders', async () => {
  const { consensus, state, put, pass, orders, end } = start()
  state.onOrder = async () => consensus.fail(new Failure('E_NO_QUORUM', 'no quorum'))
  put('shop', 'shop.example.org')
  await pass(50_000)
  assert.is(orders.length, 1)
  end()
})

test('a renewal moves into the window that the server suggests, and names the certificate that it replaces', async () => {
  const { state, put, pass, status, orders, end } = start()
  const replaced: (string | null)[] = []
  state.onOrder = async ({ replaces }) => void replaced.push(replaces)
  put('shop', 'shop.example.org')
  await pass(60_000)
  state.renewalInfo = { startMs: 5 * HOUR_MS, endMs: 6 * HOUR_MS, retryAfterMs: null }
  await pass(2 * HOUR_MS)
  const nextMs = status('shop.example.org')?.nextMs ?? 0
  assert.ok(nextMs >= 5 * HOUR_MS && nextMs <= 6 * HOUR_MS && orders.length === 1, `renewal at ${nextMs}`)
  state.renewalInfo = null
  await pass(5 * HOUR_MS)
  assert.equal(replaced.map(Boolean), [false, true])
  end()
})

test('nodes serve only the HTTP-01 tokens of pending orders, and a new leader removes leftover challenges', async () => {
  const { log, consensus, vault, state, put, pass, end } = start()
  const follower = serveCertificates({ consensus: log.consensus('birch'), vault, log: silentLog })
  const responses: (string | null)[] = []
  state.onOrder = ({ solver }) =>
    solver.solve(
      'own',
      async () => void responses.push(await follower.answerTo('own'), await follower.answerTo('abc')),
    )
  put('shop', 'shop.example.org')
  await pass(60_000)
  assert.match(responses[0] ?? '', /^own\.[\w-]{43}$/)
  assert.equal([responses[1], await follower.answerTo('own')], [null, null])

  state.onOrder = ({ solver }) => solver.solve('left', hang)
  put('blog', 'blog.example.org')
  await pass(60_000)
  assert.is(listChallenges(log.state).length, 1)
  state.onOrder = async () => undefined
  consensus.pretend({ term: 2 })
  await pass(60_000)
  assert.equal(listChallenges(log.state), [])
  end()
})

test.run()
