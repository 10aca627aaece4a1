/** Real clients ask the DNS of a node, which listens on loopback addresses: the ranges of this cluster are there. */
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
let outside: readonly NameServer[] = []
let dns: Dns

const parts = { clock: systemClock(), log: silentLog, nameServers: async () => outside }

const openDns = async (hasRules = true): Promise<Dns> => {
  const opened = createDns({ ...parts, hasRules, onListening: () => undefined })
  opened.update(world.view('ash'))
  await until('DNS to listen, or to say why not', 5_000, () =>
    opened.ports().size + opened.problems().length === 2 ? true : null,
  )
  return opened
}

const resolverOf = (pod: string): Resolver => {
  const resolver = new Resolver({ timeout: 3_000, tries: 1 })
  resolver.setServers([`${GATEWAY}:${dns.ports().get(GATEWAY)}`])
  resolver.setLocalAddress(pod)
  return resolver
}

/** What a failed question says. */
const codeOf = (asked: Promise<unknown>): Promise<string> =>
  asked.then(
    () => 'found',
    ({ code }) => code,
  )

const ask = (name: string, id = 77, type = 'A'): Buffer =>
  packet.encode({ type: 'query', id, flags: 0x100, questions: [{ name, type }] })

/** The answer has the question in it, and one address. */
const addressFor = (question: Buffer, data: string): Buffer => {
  const { id, questions } = packet.decode(question)
  const answers = [{ type: 'A', name: questions[0]!.name, ttl: 60, data }]
  return packet.encode({ type: 'response', id, flags: 0x8180, questions, answers })
}

test.before(async () => {
  needRoot()
  dns = await openDns()
})

test('pods find each other by the names of their namespace, and by addresses', async () => {
  assert.equal(await resolverOf(API).resolve4('api', { ttl: true }), [{ address: API, ttl: 5 }])
  assert.equal(await resolverOf(WEB).resolve4('api.shop'), [API])
  assert.equal(await resolverOf(WEB).reverse(API), ['1.api.shop.tutti'])
  assert.is(await codeOf(resolverOf(WEB).resolve6('web')), 'ENODATA')
  assert.is(await codeOf(resolverOf(WEB).resolve4('no.shop.tutti')), 'ENOTFOUND')
})

test('what does not fit into a datagram comes over TCP', async () => {
  assert.equal((await resolverOf(WEB).resolve4('many')).sort(), [...MANY].sort())
})

/** Answers of the machine's name servers while `act` runs. */
const withServers = async <Result>(
  replies: readonly Reply[],
  act: (asked: readonly (readonly Buffer[])[]) => Promise<Result>,
): Promise<Result> => {
  const servers = await Promise.all(replies.map(startNameServer))
  outside = servers
  try {
    return await act(servers.map(({ asked }) => asked))
  } finally {
    for (const server of servers) server.close()
    outside = []
  }
}

test('a silent and a failing name server delay one question only', async () => {
  const failing: Reply = question => {
    const refusal = Buffer.from(question)
    refusal.writeUInt16BE(0x8182, 2)
    return [refusal]
  }
  await withServers([() => [], failing, question => [addressFor(question, '192.0.2.1')]], async asked => {
    assert.equal(await resolverOf(WEB).resolve4('example.org'), ['192.0.2.1'])
    assert.equal(await resolverOf(API).resolve4('www.example.org'), ['192.0.2.1'])
    assert.equal(
      asked.map(({ length }) => length),
      [1, 1, 2],
    )
  })
  assert.is(await codeOf(resolverOf(WEB).resolve4('example.org')), 'ESERVFAIL', 'there is no server')
})

test('each client gets its own answer, also when strangers send others', async () => {
  const numbers = new Set<number>()
  const replies: Reply = question => {
    const forged = addressFor(question, '192.0.2.66')
    forged.writeUInt16BE((question.readUInt16BE(0) + 1) % 65_536, 0)
    numbers.add(question.readUInt16BE(0))
    const other = addressFor(ask('other.org', question.readUInt16BE(0)), '192.0.2.66')
    return [
      forged,
      other,
      addressFor(question, `192.0.2.${packet.decode(question).questions[0]!.name.length}`),
    ]
  }
  await withServers([replies], async () => {
    const answers = await Promise.all(
      [WEB, API].flatMap(pod =>
        ['a.org', 'ab.org', 'abc.org'].map(async name => {
          const client = createSocket('udp4').bind(0, pod)
          client.send(ask(name), dns.ports().get(GATEWAY)!, GATEWAY)
          const [answer] = (await once(client, 'message')) as [Buffer]
          client.close()
          const { id, answers: found } = packet.decode(answer)
          return [id, found[0]?.data]
        }),
      ),
    )
    const expected = [5, 6, 7].map(length => [77, `192.0.2.${length}`])
    assert.equal(answers, [...expected, ...expected])
    assert.ok(numbers.size > 3, 'each question has a number of its own')
  })
})

/** The answers on one TCP connection, on which all of `bytes` came at once. */
const askByStream = async (...messages: readonly Buffer[]): Promise<readonly Buffer[]> => {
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

test('questions on one TCP connection are answered in order, and passed on by TCP', async () => {
  const replies: Reply = (question, way) => [
    addressFor(question, way === 'stream' ? '192.0.2.2' : '192.0.2.1'),
  ]
  const answers = await withServers([replies], () =>
    askByStream(ask('web', 1), ask('example.org', 2), ask('web', 3)),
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

test('broken messages do not keep others from their answers', async () => {
  const dice = prng(1)
  const client = createSocket('udp4').bind(0, WEB)
  await once(client, 'listening')
  const samples = [ask('web'), ask('many'), ask('example.org')]
  const broken = (): Buffer => Buffer.from(mutateBytes(dice.pick(samples), samples, dice))
  for (let round = 0; round < 2_000; round++) client.send(broken(), dns.ports().get(GATEWAY)!, GATEWAY)
  const streams = Array.from({ length: 100 }, async () => {
    const socket = connect({ port: dns.ports().get(GATEWAY)!, host: GATEWAY, localAddress: API })
    socket.on('error', () => undefined).resume()
    socket.end(dice.chance(0.5) ? broken() : asStream(broken()))
    await once(socket, 'close')
  })
  await Promise.all(streams)
  client.close()
  assert.equal(await resolverOf(API).resolve4('api'), [API])
})

/** Runs it with this DNS in `resolv.conf`, which only it sees. The C library asks port 53. */
const inPod = async (command: string): Promise<string> => {
  const file = join(directory, 'resolv.conf')
  writeFileSync(file, `nameserver ${GATEWAY}\nnameserver ${OTHER_DNS}\nsearch .\noptions timeout:1\n`)
  const script = `mount --bind ${file} /etc/resolv.conf && ${command}`
  const done = await run('unshare', ['--mount', '--propagation', 'private', 'sh', '-c', script], {
    timeoutMs: 10_000,
  })
  return `${done.stdout}${done.stderr}`.trim()
}

test('glibc finds a pod by a short name', async () => {
  assert.match(await inPod('getent ahosts web'), new RegExp(`^${WEB} +STREAM web`))
  assert.match(await inPod('getent hosts api.shop.svc.cluster.local'), new RegExp(`^${API} `))
})

test('a client that asks as musl does is never told that the name is unknown', async () => {
  // One socket, both kinds of addresses and all name servers at once. The first error ends the search.
  const client = createSocket('udp4').bind(0, WEB)
  const results: number[] = []
  client.on('message', answer => results.push(answer.readUInt16BE(2) & 15))
  for (const server of [GATEWAY, OTHER_DNS])
    for (const type of ['A', 'AAAA']) client.send(ask('web', 77, type), 53, server)
  await until('all answers', 5_000, () => (results.length === 4 ? true : null))
  client.close()
  assert.equal(results, [0, 0, 0, 0])
})

test('when another program has port 53 of all addresses, kernel rules lead to another port', async () => {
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
    await until('the port to be taken when it is free', 10_000, () =>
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
