/**
 * Security properties S2, S3, S5 and S6 on real nodes: non-members, invalid tokens, an impostor seed, and a stolen
 * member key.
 */
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { privateKeyFromProtobuf } from '@libp2p/crypto/keys'
import { RPC } from '@libp2p/gossipsub/message'
import type { Connection } from '@libp2p/interface'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../../cli/demo/demo-node.ts'
import type { Rumor } from '../../../gossip/index.ts'
import type { MemberView } from '../../../node/dialects/native/schema/api.ts'
import { decode, encode } from '../../../node/encoding/codec.ts'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import { frameOf } from '../../../node/transport/frames.ts'
import { generateIdentity, loadIdentity } from '../../../node/transport/identity.ts'
import { createNode, multiaddr, type Node } from '../../../node/transport/libp2p-node.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { until } from '../../harness/run-command.ts'
import { createIntruder, introduceTo } from './intruder.ts'

const SOON_MS = 30_000
const FREE_ADDRESS = '127.0.77.20:7701'
const TOPIC = '/tutti/rumors/1'
const FORGED = 'published claim of another author ignored'

type World = { cluster: LocalCluster; compromised: DemoNode }

const story = suite<World>('intruders')
const closing: (() => unknown)[] = []

story.before(async context => {
  context.cluster = await LocalCluster.start(4)
})

/** Stops the learner, whose key the intruder steals. It is chosen late, because the cluster replaces slow voters. */
const compromiseLearner = async (world: World): Promise<DemoNode> => {
  const { cluster } = world
  const learner = await until('three voters and one learner', SOON_MS, async () => {
    const nodes = await clientOf(cluster.node(0)).nodes()
    return nodes.filter(({ role }) => role !== 'learner').length === 3
      ? (nodes.find(({ role }) => role === 'learner')?.name ?? null)
      : null
  })
  world.compromised = cluster.nodes.find(({ name }) => name === learner) as DemoNode
  await world.compromised.stop()
  return world.compromised
}

story.after.each(async () => {
  for (const close of closing.splice(0).reverse()) await close()
})

story.after(async context => {
  await context.cluster?.stop()
})

const clientOf = (node: DemoNode) => node.client(AbortSignal.timeout(SOON_MS))
const pause = (ms: number) => new Promise(resolve => setTimeout(resolve, ms))
const logOf = (cluster: LocalCluster, node: DemoNode): string =>
  readFileSync(join(cluster.directory, `${node.name}.log`), 'utf8')

/** Resolves when `tutti start` has exited. */
const joinWith = (
  cluster: LocalCluster,
  token: string,
  { name, seed }: { readonly name: string; readonly seed: string },
) =>
  cluster.tutti(
    cluster.node(0),
    [
      ...['start', '--data', join(cluster.directory, name), '--listen', FREE_ADDRESS, '--api', 'off'],
      ...['--runtime', 'process', '--join', seed, '--token', '-'],
    ],
    token,
  )

/** Opens a plain libp2p node, without Tutti's admission rules. */
const openRaw = async (identity: { readonly privateKey: Uint8Array }, listen: string): Promise<Node> => {
  const raw = await createNode({ ...identity, listen, gater: {}, isMember: () => true })
  await raw.start()
  closing.push(() => raw.stop())
  return raw
}

const hostPort = (peerAddress: string): string => {
  const [host, port] = peerAddress.split(':')
  return `/ip4/${host}/tcp/${port}`
}

story(
  'a non-member gets no response on members-only protocols, and the attempt is logged',
  async ({ cluster }) => {
    const ash = cluster.node(0)
    /** Omits measurements that change all the time, such as write latency. */
    const members = async () =>
      (await clientOf(ash).nodes()).map(({ id, name, state, peerAddress }) => ({
        id,
        name,
        state,
        peerAddress,
      }))
    const before = await members()
    const raw = await openRaw(await generateIdentity(), '/ip4/127.0.77.20/tcp/0')
    const connection = await raw.dial(multiaddr(hostPort(ash.peerAddress)))
    const forged = frameOf(encode({ type: 'heartbeat', term: 99, commit: 0, round: 1 }))
    for (const protocol of ['raft', 'swim', 'propose', 'api'].map(name => `/tutti/${name}/1`)) {
      const stream = await connection.newStream(protocol).catch(() => null)
      if (stream === null) continue
      const answered = new Promise<boolean>(resolve => {
        stream.addEventListener('message', () => resolve(true))
        stream.addEventListener('close', () => resolve(false))
      })
      try {
        stream.send(forged)
      } catch {
        // The stream was closed before anything was sent.
      }
      assert.is(stream.status === 'open' ? await answered : false, false, protocol)
    }
    assert.match(logOf(cluster, ash), 'a non-member tried a members-only protocol')
    assert.equal(await members(), before)
  },
)

story(
  'S3: expired, revoked and guessed tokens are rejected, each with its own error code',
  async ({ cluster }) => {
    const ash = cluster.node(0)
    const before = (await clientOf(ash).nodes()).length
    const create = (ttlMs: number) => clientOf(ash).createToken({ kind: 'join', uses: 1, ttlMs })
    const expired = await create(1_000)
    const revoked = await create(60_000)
    await clientOf(ash).revokeToken(revoked.id)
    await pause(1_100)
    for (const [name, token, code] of [
      ['expired', expired.token, 'E_JOIN_TOKEN_EXPIRED'],
      ['revoked', revoked.token, 'E_JOIN_TOKEN_REVOKED'],
      ['guessed', `${expired.token.slice(0, -4)}aaaa`, 'E_JOIN_TOKEN_UNKNOWN'],
    ] as const) {
      const done = await joinWith(cluster, token, { name, seed: ash.peerAddress })
      assert.is(done.code, 5, done.stderr)
      assert.match(done.stderr, code)
      assert.not(done.stderr.includes(token.split('_')[3] as string), 'the error does not contain the secret')
    }
    assert.is((await clientOf(ash).nodes()).length, before)
  },
)

story(
  'S3: a join token is not valid for the API, and an API token is not valid for joining',
  async ({ cluster }) => {
    const ash = cluster.node(0)
    const join = await clientOf(ash).createToken({ kind: 'join', uses: 5 })
    const api = await clientOf(ash).createToken({ kind: 'api', role: 'viewer' })
    const status = async (token: string): Promise<number> =>
      (
        await fetch(`http://${ash.address}:7700/tutti/v1/status`, {
          headers: { authorization: `Bearer ${token}` },
        })
      ).status
    assert.is(await status(api.token), 200)
    assert.is(await status(join.token), 401)
    const done = await joinWith(cluster, api.token, { name: 'viewer', seed: ash.peerAddress })
    assert.is(done.code, 5, done.stderr)
    assert.match(done.stderr, 'E_JOIN_TOKEN_UNKNOWN')
  },
)

story(
  'S2: the token secret is not sent to a seed that cannot prove the pinned cluster key',
  async ({ cluster }) => {
    const ash = cluster.node(0)
    const { token } = await clientOf(ash).createToken({ kind: 'join', uses: 1 })
    const seed = await createIntruder({ listen: '127.0.77.21:7701', stolenFrom: null })
    closing.push(() => seed.stop())
    const requests: unknown[] = []
    seed.onCall('join', async function* ({ request }) {
      requests.push(request)
      // The real cluster's key is public, so an impostor could send it too, but never a valid signature.
      yield { clusterPublicKey: generateCluster(0).publicKey, signature: 'A'.repeat(88), nonce: 'bm9uY2U=' }
    })
    await seed.start()
    const done = await joinWith(cluster, token, { name: 'misled', seed: '127.0.77.21:7701' })
    assert.is(done.code, 5, done.stderr)
    assert.match(done.stderr, 'E_JOIN_WRONG_CLUSTER')
    assert.is(requests.length, 1)
    assert.equal(Object.keys(requests[0] as object).sort(), ['nonce', 'type'])
    const secret = token.split('_')[3] as string
    assert.not(Buffer.from(encode(requests)).includes(secret))
  },
)

story('S5: a non-voter that claims leadership changes no term, and every node logs it', async world => {
  const { cluster } = world
  const compromised = await compromiseLearner(world)
  const others = cluster.nodes.filter(node => node !== compromised)
  const thief = await createIntruder({ listen: compromised.peerAddress, stolenFrom: compromised.directory })
  closing.push(() => thief.stop())
  await thief.start()
  await introduceTo(thief, cluster)
  await until('the intruder to be accepted as a member', SOON_MS, () =>
    thief.connected().size === 3 ? true : null,
  )
  const viewOf = async (node: DemoNode) => {
    const [view] = await clientOf(node).raft()
    assert.ok(view !== undefined)
    return { term: view.term, leader: view.leader, voters: view.voters }
  }
  const before = await Promise.all(others.map(viewOf))
  const term = (before[0]?.term ?? 0) + 7
  for (const message of [
    { type: 'heartbeat', term, commit: 0, round: 1 },
    { type: 'append', term, prevIndex: 1, prevTerm: 1, entries: [], commit: 1 },
    { type: 'vote', term, lastIndex: 10 ** 9, lastTerm: term, isTransfer: true },
    { type: 'vote', term, lastIndex: 10 ** 9, lastTerm: term, isTransfer: false },
    { type: 'timeoutNow', term },
    { type: 'heartbeat', term, commit: 0, round: 'many' },
  ])
    for (const peer of thief.connected()) assert.ok(thief.send(peer, 'raft', message))
  for (const node of others) {
    await until(`${node.name} to log the claim`, SOON_MS, () => {
      const said = logOf(cluster, node)
      const isLogged = said.includes('claims to lead') && said.includes('malformed Raft messages')
      return isLogged ? true : null
    })
  }
  // A busy machine may have caused real elections meanwhile, each raising the term by one.
  for (const view of await Promise.all(others.map(viewOf))) {
    assert.ok(view.term < term, 'no node has adopted the forged term')
    assert.is.not(view.leader, compromised.name)
    assert.equal(view.voters, before[0]?.voters)
  }
})

story('S6: repeated accusations by one member never mark a node dead', async ({ cluster, compromised }) => {
  const others = cluster.nodes.filter(node => node !== compromised)
  const [witness, victim] = [others[0], others[1]] as [DemoNode, DemoNode]
  const thief = await createIntruder({ listen: compromised.peerAddress, stolenFrom: compromised.directory })
  closing.push(() => thief.stop())
  // Acknowledge pings, so that the intruder looks healthy.
  thief.onMessage('swim', (from, message) => {
    const { type, sequence } = message as { readonly type: string; readonly sequence: number }
    if (type === 'ping') thief.send(from, 'swim', { type: 'ack', sequence, rumors: [] })
  })
  await thief.start()
  const ids = await introduceTo(thief, cluster)
  await until('the intruder to be accepted as a member', SOON_MS, () =>
    thief.connected().size === 3 ? true : null,
  )
  const id = ids.get(victim.name) as string
  const seenBy = async (node: DemoNode) => (await clientOf(node).members()).find(each => each.id === id)
  const untilMs = performance.now() + 6_000
  while (performance.now() < untilMs) {
    const incarnation = (await seenBy(witness))?.incarnation ?? 0
    for (const state of ['suspect', 'dead', 'left'] as const) {
      const member = { id, incarnation, state, addresses: [victim.peerAddress], metadata: {} }
      const rumor = { member, by: thief.self }
      for (const peer of thief.connected()) thief.send(peer, 'swim', { type: 'gossip', rumors: [rumor] })
      thief.publish('rumors', rumor)
    }
    const [inLog] = (await clientOf(witness).nodes()).filter(node => node.id === id)
    assert.is(
      inLog?.state === 'dead' || inLog?.state === 'left',
      false,
      'the node was marked dead or left in the log',
    )
    await pause(100)
  }
  const last = await until('gossip to report the victim alive', SOON_MS, async () => {
    const seen = await seenBy(witness)
    return seen?.state === 'alive' ? seen : null
  })
  assert.ok((last.incarnation ?? 0) > 0, 'the victim has refuted the accusation')
})

story('a replayed rumour, or one with a forged author, has no effect', async ({ cluster, compromised }) => {
  const others = cluster.nodes.filter(node => node !== compromised)
  const [witness, victim] = [others[0], others[1]] as [DemoNode, DemoNode]
  // Listen at an address that no member knows, so that their dials cannot race with the intruder's.
  const stolen = await loadIdentity(compromised.directory)
  const raw = await openRaw(stolen, '/ip4/127.0.77.22/tcp/0')
  const { gossip, hello } = raw.services
  const recorded: RPC.Message[] = []
  gossip.subscribe(TOPIC)
  gossip.addEventListener('gossipsub:message', ({ detail: { msg } }) => {
    if (msg.type !== 'signed') return
    const seqno = Buffer.alloc(8)
    seqno.writeBigUInt64BE(msg.sequenceNumber)
    const { data, topic, signature } = msg
    recorded.push({ from: msg.from.toMultihash().bytes, data, seqno, topic, signature })
  })
  const connections: Connection[] = []
  for (const node of others) {
    const connection = await raw.dial(multiaddr(hostPort(node.peerAddress)))
    await hello.greet(connection, AbortSignal.timeout(SOON_MS))
    connections.push(connection)
  }
  const nodes = await clientOf(witness).nodes()
  const id = nodes.find(node => node.name === victim.name)?.id as string
  const seen = async (): Promise<MemberView> => {
    const member = (await clientOf(witness).members()).find(each => each.id === id)
    assert.ok(member !== undefined)
    return member
  }
  /** Each refutation raises the incarnation. So does a new disk latency report by the victim, which is subtracted. */
  const refutations = (earlier: MemberView, later: MemberView): number =>
    later.incarnation - earlier.incarnation - (later.diskMs === earlier.diskMs ? 0 : 1)
  const swim = await Promise.all(connections.map(each => each.newStream('/tutti/swim/1')))
  const by = raw.peerId.toString()
  /** Sends an accusation after the rumours in `first`, on the same streams, and waits for the refutation. */
  const accuse = async (first: readonly unknown[] = []): Promise<void> => {
    const earlier = await seen()
    const { incarnation } = earlier
    const member = { id, incarnation, state: 'suspect', addresses: [victim.peerAddress], metadata: {} }
    const rumors = [...first, { member, by }]
    for (const stream of swim) stream.send(frameOf(encode({ type: 'gossip', rumors })))
    await until('the refutation', SOON_MS, async () => (refutations(earlier, await seen()) > 0 ? true : null))
  }
  await accuse()
  await until('a published rumour to be recorded', SOON_MS, () => (recorded.length > 0 ? true : null))
  await accuse()
  const before = await seen()
  const member = { id, incarnation: 10 ** 6, state: 'left', addresses: [], metadata: {} }
  const forgery = { ...(recorded[0] as RPC.Message), data: encode({ member, by: id }) }
  const replayed = recorded.flatMap(({ data }) => decode(data as Uint8Array) as Rumor)
  assert.ok(
    replayed.some(rumor => rumor.by === id),
    'the recording includes a rumour by the victim',
  )
  const messages = [...recorded, forgery, { ...forgery, signature: new Uint8Array(64) }]
  // The same rumours follow under the intruder's own signature. A node that rejects these has processed the earlier
  // ones.
  const last = await Promise.all(replayed.map(rumor => signed(stolen.privateKey, rumor)))
  for (const connection of connections) {
    const stream = await connection.newStream(['/meshsub/1.1.0', '/meshsub/1.0.0'])
    for (const batch of [messages, last]) {
      const rpc = RPC.encode({ subscriptions: [], messages: batch })
      stream.send(Buffer.concat([varint(rpc.byteLength), rpc]))
    }
  }
  for (const node of others)
    await until(`${node.name} to reject the forged rumours`, SOON_MS, () => {
      const lines = logOf(cluster, node).split('\n')
      return lines.some(line => line.includes(FORGED) && line.includes(by)) ? true : null
    })
  const after = await seen()
  assert.is(refutations(before, after), 0)
  assert.is(after.state, 'alive')
  await accuse(replayed)
  assert.is(refutations(after, await seen()), 1, 'only the new accusation was refuted')
})

story('S3: a spent single-use token admits no second node', async ({ cluster }) => {
  const ash = cluster.node(0)
  const token = await cluster.createToken(1)
  const elm = cluster.prepare()
  elm.start({ runtime: 'process', join: ash.peerAddress, token })
  await elm.ready(AbortSignal.timeout(SOON_MS))
  const done = await joinWith(cluster, token, { name: 'late', seed: ash.peerAddress })
  assert.is(done.code, 5, done.stderr)
  assert.match(done.stderr, 'E_JOIN_TOKEN_SPENT')
})

/** Signs a message as gossipsub does. */
const signed = async (privateKey: Uint8Array, rumor: Rumor): Promise<RPC.Message> => {
  const key = privateKeyFromProtobuf(privateKey)
  const from = key.publicKey.toMultihash().bytes
  const said = { from, data: encode(rumor), seqno: randomBytes(8), topic: TOPIC }
  const signature = await key.sign(Buffer.concat([Buffer.from('libp2p-pubsub:'), RPC.Message.encode(said)]))
  return { ...said, signature }
}

const varint = (value: number): Buffer => {
  const bytes: number[] = []
  for (let rest = value; ; rest >>>= 7) {
    if (rest < 0x80) return Buffer.from([...bytes, rest])
    bytes.push((rest & 0x7f) | 0x80)
  }
}

story.run()
