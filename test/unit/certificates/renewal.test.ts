// When the cluster orders certificates for its sites, and what happens when the ACME server does not give one.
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

/** Values are kept as they are. `answers`: what the server says to each order; nothing: it gives a certificate. */
const start = (answers: (string | null)[] = []) => {
  const log = fakeLog()
  const clock = virtualClock()
  const consensus = log.consensus('ash')
  const orders: string[] = []
  const state = {
    elsewhere: null as string | null,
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
    preflight: async () => state.elsewhere,
    fetchRenewalInfo: async () => state.renewalInfo,
    async order(request) {
      const { host, server } = request
      orders.push([host, server.directory, server.email].filter(Boolean).join(' '))
      await state.onOrder(request)
      const refusal = answers.shift() ?? null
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
  /** In steps, as time passes. */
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

test('each site gets a certificate, which is renewed when a third of its time is left', async () => {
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

test('a refusal is tried again ever more seldom, and a site keeps the certificate that it has', async () => {
  const { log, orders, put, pass, status, end } = start([
    null,
    ...Array.from({ length: 50 }, () => 'too many'),
  ])
  put('shop', 'shop.example.org')
  await pass(20 * DAY_MS + HOUR_MS)
  const kept = log.state.objects.get(`config/${secretNameOf('shop.example.org')}`)
  await pass(3 * DAY_MS)
  assert.ok(orders.length > 4 && orders.length < 14, `${orders.length} orders in three days`)
  assert.is(status('shop.example.org')?.problem, 'too many')
  assert.is(log.state.objects.get(`config/${secretNameOf('shop.example.org')}`), kept)
  end()
})

test('nothing is ordered for a name that leads elsewhere, until it leads here', async () => {
  const { orders, put, pass, state, status, end } = start()
  state.elsewhere = 'shop.example.org has no address in DNS'
  put('shop', 'shop.example.org')
  await pass(HOUR_MS)
  assert.equal([orders.length, status('shop.example.org')?.problem], [0, state.elsewhere])
  state.elsewhere = null
  await pass(120_000)
  assert.is(orders.length, 1)
  end()
})

test('an ACME server of the user gets private names, too; without one, nobody is asked for them', async () => {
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
  // A secret that does not exist is no certificate.
  assert.equal(orders.sort(), [
    'own.example.org https://ca.internal/acme me@example.org',
    'shop.internal https://ca.internal/acme me@example.org',
  ])
  end()
})

test('changed settings are tried at once', async () => {
  const { orders, put, pass, configure, end } = start(['unknown account', null])
  put('shop', 'shop.example.org')
  await pass(60_000)
  assert.is(orders.length, 1)
  configure({ email: 'me@example.org' })
  await pass(60_000)
  assert.is(orders.length, 2)
  end()
})

test('only the leader orders', async () => {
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

test('a rate limit holds back its own hostname until Retry-After, through new settings and leaders, and no other', async () => {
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

test('the rate limit of one ACME server does not hold for another', async () => {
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

test('orders that hang block neither a renewal nor the order of another namespace', async () => {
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

test('a status that cannot be written causes no loop of orders', async () => {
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

test('nodes answer only the tokens of pending orders, and a new leader withdraws those of the last one', async () => {
  const { log, consensus, vault, state, put, pass, end } = start()
  const follower = serveCertificates({ consensus: log.consensus('birch'), vault, log: silentLog })
  const answers: (string | null)[] = []
  state.onOrder = ({ solver }) =>
    solver.solve(
      'own',
      async () => void answers.push(await follower.answerTo('own'), await follower.answerTo('abc')),
    )
  put('shop', 'shop.example.org')
  await pass(60_000)
  assert.match(answers[0] ?? '', /^own\.[\w-]{43}$/)
  assert.equal([answers[1], await follower.answerTo('own')], [null, null])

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
