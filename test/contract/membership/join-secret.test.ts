/** Secrecy of join tokens, rate limiting of guesses, and the signed notice of removal, over both transports. */
import * as assert from 'uvu/assert'
import type { Log } from '../../../node/diagnostics/log.ts'
import { encode } from '../../../node/encoding/codec.ts'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import { callAt } from '../../../node/membership/join.ts'
import { WRONG_PROOFS_PER_MINUTE } from '../../../node/membership/join-service.ts'
import { checkRemoval } from '../../../node/membership/removal-check.ts'
import { createToken } from '../../../node/membership/token.ts'
import type { Transport } from '../../../node/transport/transport.ts'
import type { NodeId } from '../../../scheduler/index.ts'
import { clock, failureOf, foundCluster, joinSuites } from './join-world.ts'

const stories = joinSuites('tokens', (story, { open, joinAs }) => {
  story('S2: a member that cannot prove the pinned cluster key never sees the secret', async () => {
    const [seed, liar, joiner] = [await open('seed'), await open('liar'), await open('joiner')]
    const { cluster, token } = foundCluster(seed)
    const { text } = token()
    const secret = text.split('_')[3] as string
    const seen: Uint8Array[] = []
    const responses = [
      // Another cluster's key; the right key with a wrong, an empty and a missing signature; null.
      { clusterPublicKey: generateCluster(0).publicKey, signature: 'AAAA' },
      { clusterPublicKey: cluster.publicKey, signature: Buffer.alloc(64, 7).toString('base64') },
      { clusterPublicKey: cluster.publicKey, signature: '' },
      { clusterPublicKey: cluster.publicKey },
      null,
    ]
    liar.onCall('join', async function* ({ request }) {
      seen.push(encode(request))
      yield responses[seen.length - 1]
    })
    for (let count = 1; count <= responses.length; count += 1) {
      const failure = await failureOf(joinAs(joiner, [liar], text))
      assert.is(failure.code, 'E_JOIN_WRONG_CLUSTER')
      assert.is(seen.length, count, 'each attempt sends exactly one request')
    }
    assert.not(seen.some(bytes => Buffer.from(bytes).includes(secret)))
    assert.not(seen.some(bytes => Buffer.from(bytes).includes(text)))
  })

  story('S2: a proof relayed by a man in the middle is rejected', async () => {
    const [seed, middle, joiner] = [await open('seed'), await open('middle'), await open('joiner')]
    const { token } = foundCluster(seed)
    const requests: unknown[] = []
    // The man in the middle relays the challenge to a real member and returns its response.
    middle.onCall('join', async function* ({ request }) {
      requests.push(request)
      const values: unknown[] = []
      for await (const value of middle.callAddress(seed.addresses()[0] as string, 'join', request, {
        timeoutMs: 5_000,
      }))
        values.push(value)
      yield values[1]
    })
    const failure = await failureOf(joinAs(joiner, [middle], token().text))
    assert.is(failure.code, 'E_JOIN_WRONG_CLUSTER')
    assert.is(requests.length, 1)
  })

  story('S2: no join request contains the secret, and a proof cannot be replayed', async () => {
    const [seed, joiner] = [await open('seed'), await open('joiner')]
    const requests: unknown[] = []
    const onCall: Transport['onCall'] = (protocol, responder) =>
      seed.onCall(protocol, call => {
        requests.push(call.request)
        return responder(call)
      })
    const { token, ledger } = foundCluster({
      ...seed,
      self: seed.self,
      onCall,
      addresses: () => seed.addresses(),
    })
    const { text } = token()
    await joinAs(joiner, [seed], text)
    assert.is(requests.length, 2)
    const secret = text.split('_')[3] as string
    const bytes = Buffer.from(encode(requests))
    assert.not(bytes.includes(secret))
    assert.not(bytes.includes(Buffer.from(secret).toString('base64')))
    const again = await failureOf(callAt(joiner, seed.addresses()[0] as string, requests[1], 5_000))
    assert.is(again.code, 'E_INVALID')
    assert.match(again.message, 'this node has not requested one')
    assert.is(ledger.state.nodes.size, 2)
  })

  story('after too many wrong proofs a peer is rate-limited, even with a valid token', async () => {
    const [seed, joiner] = [await open('seed'), await open('joiner')]
    const { cluster, ledger, token } = foundCluster(seed)
    for (let count = 0; count < WRONG_PROOFS_PER_MINUTE; count += 1) {
      const { code } = await failureOf(joinAs(joiner, [seed], createToken(cluster.publicKey).text))
      assert.is(code, 'E_JOIN_TOKEN_UNKNOWN')
    }
    assert.is((await failureOf(joinAs(joiner, [seed], token().text))).code, 'E_BUSY')
    assert.is(ledger.state.nodes.size, 1)
  })

  story(
    'only a node that has left gets a removal notice, which is verified with the cluster key',
    async () => {
      const [seed, joiner, thief] = [await open('seed'), await open('joiner'), await open('thief')]
      const { cluster, ledger, token } = foundCluster(seed)
      await joinAs(joiner, [seed], token().text)
      const address = seed.addresses()[0] as string
      const statusOf = (who: Transport) => checkRemoval(who, address, cluster.publicKey)
      assert.is(await statusOf(joiner), 'unknown')
      ledger.commit({ type: 'node/Leave', atMs: clock.wallMs(), id: joiner.self as NodeId })
      assert.is(await statusOf(joiner), 'left')
      assert.is(await statusOf(thief), 'unknown')
      assert.is(
        await checkRemoval(joiner, address, generateCluster(0).publicKey),
        'unknown',
        'a notice signed by another cluster is ignored',
      )
    },
  )

  story('S7: the seed’s log does not contain the secret', async () => {
    const lines: string[] = []
    const note = (message: string, fields?: unknown) =>
      void lines.push(`${message} ${JSON.stringify(fields)}`)
    const log: Log = { error: note, warn: note, info: note, debug: note, child: () => log }
    const [seed, joiner] = [await open('seed'), await open('joiner')]
    const { token } = foundCluster(seed, log)
    const [good, late] = [token(), token(-1)]
    await joinAs(joiner, [seed], good.text)
    await failureOf(joinAs(await open('second'), [seed], late.text, 'second'))
    assert.is(lines.length, 2)
    for (const { text } of [good, late]) assert.not(lines.join('\n').includes(text.split('_')[3] as string))
  })
})

stories.run()
