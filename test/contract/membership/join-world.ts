/** Fixtures for the join tests, over both transports: a seed member and joining nodes. */
import { suite, type Test } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { type Log, silentLog } from '../../../node/diagnostics/log.ts'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import { joinCluster } from '../../../node/membership/join.ts'
import { serveJoins } from '../../../node/membership/join-service.ts'
import { createToken } from '../../../node/membership/token.ts'
import { generateIdentity } from '../../../node/transport/identity.ts'
import { createLibp2pTransport } from '../../../node/transport/libp2p.ts'
import { memoryNetwork } from '../../../node/transport/memory/memory.ts'
import type { Transport } from '../../../node/transport/transport.ts'
import type { NodeId, NodeRegistration } from '../../../scheduler/index.ts'
import { type FakeLog, fakeLog } from '../../harness/fake-consensus.ts'

type Make = (who: string) => Promise<Transport>

export const clock = systemClock()
export const HOUR_MS = 3_600_000

export const registrationOf = (transport: Transport, name: string): NodeRegistration => ({
  id: transport.self as NodeId,
  name,
  address: '127.0.0.1',
  peerAddress: transport.addresses()[0] as string,
  apiAddress: null,
  labels: {},
  capacity: { cpuMillis: 1_000, memoryBytes: 1 },
  runtime: 'process',
  portRange: [20_000, 29_999],
  version: '0.1.0',
})

/**
 * Founds a one-node cluster on `seed`, with a token factory. The first `lostResponses` writes commit, but are reported
 * as failed.
 */
export const foundCluster = (seed: Transport, log: Log = silentLog, lostResponses = 0) => {
  const cluster = generateCluster(clock.wallMs())
  const ledger: FakeLog = fakeLog()
  ledger.commit({ type: 'cluster/Init', atMs: clock.wallMs(), cluster, node: registrationOf(seed, 'seed') })
  const consensus = ledger.consensus(seed.self)
  let lostLeft = lostResponses
  const submit: typeof consensus.submit = async (command, options) => {
    const outcome = await consensus.submit(command, options)
    if (lostLeft-- > 0) throw new Failure('E_NO_QUORUM', 'an election is under way')
    return outcome
  }
  serveJoins({ transport: seed, consensus: { ...consensus, submit }, clock, log })
  const token = (expiresInMs = HOUR_MS): { readonly id: string; readonly text: string } => {
    const { id, text, joinHash } = createToken(cluster.publicKey)
    ledger.commit({
      type: 'token/Create',
      atMs: clock.wallMs(),
      token: {
        id,
        kind: 'join',
        secretHash: joinHash,
        role: 'viewer',
        labels: { zone: 'a' },
        uses: 1,
        expiresAtMs: clock.wallMs() + expiresInMs,
      },
    })
    return { id, text }
  }
  return { cluster, ledger, token }
}

export const failureOf = async (promise: Promise<unknown>): Promise<Failure> => {
  try {
    await promise
  } catch (thrown) {
    assert.instance(thrown, Failure)
    return thrown as Failure
  }
  return assert.unreachable('expected a failure') as never
}

/** Opens the transports of one test. All are stopped after the test. */
export type JoinWorld = {
  open(who: string): Promise<Transport>
  joinAs(
    joiner: Transport,
    seeds: readonly Transport[],
    token: string,
    nodeName?: string,
  ): ReturnType<typeof joinCluster>
}

const withWorld = (
  name: string,
  makeNetwork: () => Make,
  define: (story: Test, world: JoinWorld) => void,
) => {
  const story = suite(name)
  let running: Transport[] = []
  let make: Make
  story.before.each(() => {
    make = makeNetwork()
  })
  story.after.each(async () => {
    await Promise.all(running.map(transport => transport.stop()))
    running = []
  })
  const open = async (who: string): Promise<Transport> => {
    const transport = await make(who)
    await transport.start()
    running.push(transport)
    return transport
  }
  const joinAs = (joiner: Transport, seeds: readonly Transport[], token: string, nodeName = 'joiner') =>
    joinCluster({
      transport: joiner,
      clock,
      seeds: seeds.map(seed => seed.addresses()[0] ?? 'gone:1'),
      token,
      facts: registrationOf(joiner, nodeName),
    })
  define(story, { open, joinAs })
  return story
}

/** Defines the tests once for each transport. `run` runs both suites. */
export const joinSuites = (
  name: string,
  define: (story: Test, world: JoinWorld) => void,
): { run(): void } => {
  const inMemory = () => {
    const network = memoryNetwork({ clock, faults: { deliver: () => [1] } })
    return async (who: string) => network.transport({ self: who, listen: '127.0.0.1:0', log: silentLog })
  }
  const overLibp2p = () => async () => {
    const { privateKey } = await generateIdentity()
    return createLibp2pTransport({ privateKey, listen: '127.0.0.1:0', clock, log: silentLog })
  }
  const suites = [
    withWorld(`${name} in memory`, inMemory, define),
    withWorld(`${name} over libp2p`, overLibp2p, define),
  ]
  return {
    run() {
      for (const each of suites) each.run()
    },
  }
}
