/**
 * Real clients query a node's DNS server. The cluster's CIDR ranges lie in 127.0.0.0/8, so the server listens on
 * loopback.
 */

import { createSocket } from 'node:dgram'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import packet from 'dns-packet'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { createDns, type Dns } from '../../../node/network/dns/dns.ts'
import type { NameServer } from '../../../node/network/dns/host-name-servers.ts'
import { asStream, messageIn } from '../../../node/network/dns/message.ts'
import { mutateBytes } from '../../chaos/fuzz/mutate.ts'
import { type Reply, startNameServer } from '../../harness/name-server.ts'
import { NetworkWorld } from '../../harness/network-world.ts'
import { needRoot } from '../../harness/prerequisites/prerequisite.ts'
import { prng } from '../../harness/prng.ts'
import { run, until } from '../../harness/run-command.ts'

const GATEWAY = '127.80.1.1'
const OTHER_DNS = '127.84.0.53'
const [WEB, API] = ['127.80.1.2', '127.80.1.3']
const MANY = Array.from({ length: 80 }, (_, index) => `127.80.2.${index + 2}`)

const world = new NetworkWorld({ pods: '127.80.0.0/14', services: '127.84.0.0/16' })
  .found('ash', 'birch')
  .run('web', [WEB])
  .run('shop/api', [API])
  .run('many', MANY)

const directory = mkdtempSync(join(tmpdir(), 'tutti-dns-'))
let upstreams: readonly NameServer[] = []
let dns: Dns

const parts = { clock: systemClock(), log: silentLog, nameServers: async () => upstreams }

const openDns = async (hasRules = true): Promise<Dns> => {
  const opened = createDns({ ...parts, hasRules, onListening: () => undefined })
  opened.update(world.view('ash'))
  await until('DNS to listen or report a problem', 5_000, () =>
    opened.ports().size + opened.problems().length === 2 ? true : null,
  )
  return opened
}

const resolverOf = (pod: string): Resolver => {
  const resolver = new Resolver({ timeout: 10_000, tries: 1 })
  resolver.setServers([`${GATEWAY}:${dns.ports().get(GATEWAY)}`])
  resolver.setLocalAddress(pod)
  return resolver
}

/** The error code of a query, or `found`. */
const codeOf = (asked: Promise<unknown>): Promise<string> =>
  asked.then(
    () => 'found',
    ({ code }) => code,
  )

const buildQuery = (name: string, id = 77, type = 'A'): Buffer =>
  packet.encode({ type: 'query', id, flags: 0x100, questions: [{ name, type }] })

/** Builds a response to the query with one A record. */
const addressFor = (query: Buffer, data: string): Buffer => {
  const { id, questions } = packet.decode(query)
  const answers = [{ type: 'A', name: questions[0]!.name, ttl: 60, data }]
  return packet.encode({ type: 'response', id, flags: 0x8180, questions, answers })
}

test.before(async () => {
  needRoot()
  dns = await openDns()
})

test('pods resolve names relative to their namespace, and reverse lookups work', async () => {
  assert.equal(await resolverOf(API).resolve4('api', { ttl: true }), [{ address: API, ttl: 5 }])
  assert.equal(await resolverOf(WEB).resolve4('api.shop'), [API])
  assert.equal(await resolverOf(WEB).reverse(API), ['1.api.shop.tutti'])
  assert.is(await codeOf(resolverOf(WEB).resolve6('web')), 'ENODATA')
  assert.is(await codeOf(resolverOf(WEB).resolve4('no.shop.tutti')), 'ENOTFOUND')
})

test('a response too large for UDP is served over TCP', async () => {
  assert.equal((await resolverOf(WEB).resolve4('many')).sort(), [...MANY].sort())
})

/** Runs `act` with mock upstream name servers, one for each of `replies`. */
const withServers = async <Result>(
  replies: readonly Reply[],
  act: (asked: readonly (readonly Buffer[])[]) => Promise<Result>,
): Promise<Result> => {
  const servers = await Promise.all(replies.map(startNameServer))
  upstreams = servers
  try {
    return await act(servers.map(({ asked }) => asked))
  } finally {
    for (const server of servers) server.close()
    upstreams = []
  }
}

test('an unresponsive or failing upstream delays only the first query', async () => {
  const failing: Reply = query => {
    const refusal = Buffer.from(query)
    refusal.writeUInt16BE(0x8182, 2)
    return [refusal]
  }
  await withServers([() => [], failing, query => [addressFor(query, '192.0.2.1')]], async asked => {
    assert.equal(await resolverOf(WEB).resolve4('example.org'), ['192.0.2.1'])
    assert.equal(await resolverOf(API).resolve4('www.example.org'), ['192.0.2.1'])
    assert.equal(
      asked.map(({ length }) => length),
      [1, 1, 2],
    )
  })
  assert.is(await codeOf(resolverOf(WEB).resolve4('example.org')), 'ESERVFAIL', 'there is no upstream')
})

test('each client gets its own response, and responses with a wrong id or question are ignored', async () => {
  const ids = new Set<number>()
  const replies: Reply = query => {
    const forged = addressFor(query, '192.0.2.66')
    forged.writeUInt16BE((query.readUInt16BE(0) + 1) % 65_536, 0)
    ids.add(query.readUInt16BE(0))
    const other = addressFor(buildQuery('other.org', query.readUInt16BE(0)), '192.0.2.66')
    return [forged, other, addressFor(query, `192.0.2.${packet.decode(query).questions[0]!.name.length}`)]
  }
  await withServers([replies], async () => {
    const answers = await Promise.all(
      [WEB, API].flatMap(pod =>
        ['a.org', 'ab.org', 'abc.org'].map(async name => {
          const client = createSocket('udp4').bind(0, pod)
          client.send(buildQuery(name), dns.ports().get(GATEWAY)!, GATEWAY)
          const [answer] = (await once(client, 'message')) as [Buffer]
          client.close()
          const { id, answers: found } = packet.decode(answer)
          return [id, found[0]?.data]
        }),
      ),
    )
    const expected = [5, 6, 7].map(length => [77, `192.0.2.${length}`])
    assert.equal(answers, [...expected, ...expected])
    assert.ok(ids.size > 3, 'upstream queries get their own ids')
  })
})

/** Sends all messages at once on one TCP connection, and returns the responses. */
const queryOverTcp = async (...messages: readonly Buffer[]): Promise<readonly Buffer[]> => {
  const socket = connect({ port: dns.ports().get(GATEWAY)!, host: GATEWAY, localAddress: WEB })
  socket.end(Buffer.concat(messages.map(asStream)))
  let read = Buffer.alloc(0)
  for await (const chunk of socket) read = Buffer.concat([read, chunk as Buffer])
  const answers: Buffer[] = []
  for (let answer = messageIn(read); answer !== null; answer = messageIn(read)) {
    answers.push(answer)
    read = read.subarray(2 + answer.length)
  }
  return answers
}

test('pipelined TCP queries are answered in order, and forwarded over TCP', async () => {
  const replies: Reply = (query, way) => [addressFor(query, way === 'stream' ? '192.0.2.2' : '192.0.2.1')]
  const answers = await withServers([replies], () =>
    queryOverTcp(buildQuery('web', 1), buildQuery('example.org', 2), buildQuery('web', 3)),
  )
  assert.equal(
    answers.map(answer => {
      const { id, answers: found } = packet.decode(answer)
      return [id, found[0]?.data]
    }),
    [
      [1, WEB],
      [2, '192.0.2.2'],
      [3, WEB],
    ],
  )
})

test('malformed messages do not affect other clients', async () => {
  const rng = prng(1)
  const client = createSocket('udp4').bind(0, WEB)
  await once(client, 'listening')
  const samples = [buildQuery('web'), buildQuery('many'), buildQuery('example.org')]
  const broken = (): Buffer => Buffer.from(mutateBytes(rng.pick(samples), samples, rng))
  for (let round = 0; round < 2_000; round++) client.send(broken(), dns.ports().get(GATEWAY)!, GATEWAY)
  const streams = Array.from({ length: 100 }, async () => {
    const socket = connect({ port: dns.ports().get(GATEWAY)!, host: GATEWAY, localAddress: API })
    socket.on('error', () => undefined).resume()
    socket.end(rng.chance(0.5) ? broken() : asStream(broken()))
    // `once` would reject if the server resets the connection.
    await new Promise(resolve => socket.once('close', resolve))
  })
  await Promise.all(streams)
  client.close()
  assert.equal(await resolverOf(API).resolve4('api'), [API])
})

/**
 * Runs a command in a mount namespace whose `resolv.conf` points to this DNS server. The C library always queries port
 * 53.
 */
const inPod = async (command: string): Promise<string> => {
  const file = join(directory, 'resolv.conf')
  writeFileSync(file, `nameserver ${GATEWAY}\nnameserver ${OTHER_DNS}\nsearch .\noptions timeout:1\n`)
  const script = `mount --bind ${file} /etc/resolv.conf && ${command}`
  const done = await run('unshare', ['--mount', '--propagation', 'private', 'sh', '-c', script], {
    timeoutMs: 10_000,
  })
  return `${done.stdout}${done.stderr}`.trim()
}

test('glibc resolves a pod by its short name', async () => {
  assert.match(await inPod('getent ahosts web'), new RegExp(`^${WEB} +STREAM web`))
  assert.match(await inPod('getent hosts api.shop.svc.cluster.local'), new RegExp(`^${API} `))
})

test('parallel A and AAAA queries, as musl sends them, never get NXDOMAIN', async () => {
  // musl queries both record types on all name servers at once, from one socket. The first error ends its search.
  const client = createSocket('udp4').bind(0, WEB)
  const results: number[] = []
  client.on('message', answer => results.push(answer.readUInt16BE(2) & 15))
  for (const server of [GATEWAY, OTHER_DNS])
    for (const type of ['A', 'AAAA']) client.send(buildQuery('web', 77, type), 53, server)
  await until('all responses', 5_000, () => (results.length === 4 ? true : null))
  client.close()
  assert.equal(results, [0, 0, 0, 0])
})

test('if another process holds port 53, DNS uses a fallback port with kernel rules, and retries without them', async () => {
  await dns.stop()
  const other = createSocket('udp4').bind(53, '0.0.0.0')
  await once(other, 'listening')
  dns = await openDns()
  const without = await openDns(false)
  try {
    assert.equal(
      [...dns.ports()],
      [
        [GATEWAY, 7753],
        [OTHER_DNS, 7753],
      ],
    )
    assert.equal(await resolverOf(API).resolve4('api'), [API])
    assert.match(without.problems()[0] ?? '', /another process uses port 53/)
    other.close()
    await until('port 53 to be bound once it is free', 10_000, () =>
      without.ports().size === 2 ? true : null,
    )
    assert.is(without.ports().get(GATEWAY), 53)
    assert.equal(without.problems(), [])
  } finally {
    await without.stop()
  }
})

test.after(async () => {
  await dns.stop()
  rmSync(directory, { recursive: true })
})
test.run()
