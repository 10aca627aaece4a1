/** Duplicate identity: a node restarts while another process with the same key is connected to a member. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { findDuplicate } from '../../../node/membership/duplicate.ts'
import { serveJoins } from '../../../node/membership/join-service.ts'
import { generateIdentity, type Identity } from '../../../node/transport/identity.ts'
import { createLibp2pTransport, type Libp2pTransport } from '../../../node/transport/libp2p.ts'
import type { NodeId } from '../../../scheduler/index.ts'
import { until } from '../../harness/run-command.ts'
import { clock, foundCluster, registrationOf } from './join-world.ts'

const SOON_MS = 20_000

const story = suite('duplicate')
const running: Libp2pTransport[] = []

const open = async ({ privateKey }: Identity): Promise<Libp2pTransport> => {
  const transport = await createLibp2pTransport({ privateKey, listen: '127.0.0.1:0', clock, log: silentLog })
  await transport.start()
  running.push(transport)
  return transport
}

const addressOf = (transport: Libp2pTransport): string => transport.addresses()[0] as string

const introduce = (one: Libp2pTransport, other: Libp2pTransport): void => {
  one.admit(new Set([one.self, other.self]))
  one.setAddresses(other.self, [addressOf(other)])
}

story.after.each(async () => {
  await Promise.all(running.splice(0).map(transport => transport.stop()))
})

for (const isMemberLower of [true, false])
  story(
    `a duplicate is found at its address in the log, through a member with a ${isMemberLower ? 'lower' : 'higher'} id`,
    async () => {
      const [low, high] = [await generateIdentity(), await generateIdentity()].sort((one, other) =>
        one.peerId < other.peerId ? -1 : 1,
      ) as [Identity, Identity]
      const member = await open(isMemberLower ? low : high)
      const identity = isMemberLower ? high : low
      const first = await open(identity)
      const { ledger, token } = foundCluster(member)
      const { id } = token()
      ledger.commit({
        type: 'node/Join',
        atMs: clock.wallMs(),
        node: registrationOf(first, 'twin'),
        tokenId: id,
        secretHash: ledger.state.tokens.get(id)?.secretHash ?? '',
      })
      assert.ok(ledger.state.nodes.has(first.self as NodeId))
      serveJoins({ transport: first, consensus: ledger.consensus(first.self), clock, log: silentLog })
      introduce(member, first)
      introduce(first, member)
      await until('the connection', SOON_MS, () => (first.connected().size === 1 ? true : null))
      const second = await open(identity)
      const found = await findDuplicate({
        identity,
        peers: new Map([[member.self, [addressOf(member)]]]),
        addresses: [addressOf(second)],
        formerAddress: addressOf(second),
        openTemporary: async () => open(await generateIdentity()),
      })
      assert.is(found, addressOf(first))
    },
  )

story.run()
