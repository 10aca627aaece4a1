/** Joining over both transports: which nodes the log admits, and the error for each rejection. */
import * as assert from 'uvu/assert'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import { checkMember, joinCluster, type ProvenCaller } from '../../../node/membership/join.ts'
import { proofOf } from '../../../node/membership/join-proof.ts'
import { createToken, parseToken } from '../../../node/membership/token.ts'
import { NETWORK_DEFAULT, type NodeId } from '../../../scheduler/index.ts'
import { clock, failureOf, foundCluster, joinSuites, registrationOf } from './join-world.ts'

const stories = joinSuites('joining', (story, { open, joinAs }) => {
  story('a joiner is admitted by the log and learns the members', async () => {
    const [seed, joiner] = [await open('seed'), await open('joiner')]
    const { cluster, ledger, token } = foundCluster(seed)
    const joined = await joinAs(joiner, [seed], token().text)
    assert.equal(joined, {
      clusterId: cluster.id,
      clusterName: cluster.name,
      members: [{ id: seed.self, addresses: [...seed.addresses()] }],
    })
    const node = ledger.state.nodes.get(joiner.self as NodeId)
    assert.is(node?.name, 'joiner')
    assert.equal(node?.labels, { zone: 'a' })
  })

  story(
    'S3: expired, spent, revoked, unknown and malformed tokens are rejected, each with its own error code',
    async () => {
      const [seed, joiner] = [await open('seed'), await open('joiner')]
      const { cluster, ledger, token } = foundCluster(seed)
      const spent = token()
      await joinAs(joiner, [seed], spent.text)
      const revoked = token()
      ledger.commit({ type: 'token/Revoke', atMs: clock.wallMs(), id: revoked.id })
      const second = await open('second')
      const cases = [
        ['E_JOIN_TOKEN_SPENT', spent.text],
        ['E_JOIN_TOKEN_EXPIRED', token(-1).text],
        ['E_JOIN_TOKEN_REVOKED', revoked.text],
        ['E_JOIN_TOKEN_UNKNOWN', createToken(cluster.publicKey).text],
        ['E_JOIN_TOKEN_MALFORMED', `${token().text}x`],
        ['E_JOIN_WRONG_CLUSTER', createToken(generateCluster(0).publicKey).text],
      ] as const
      for (const [code, text] of cases) {
        const failure = await failureOf(joinAs(second, [seed], text, 'second'))
        assert.is(failure.code, code)
        assert.ok(failure.hint !== undefined, `${code} has a hint`)
        const output = [failure.message, failure.why, failure.hint, JSON.stringify(failure.facts)].join(' ')
        assert.not(output.includes(text.split('_')[3] as string), `${code} contains the secret`)
      }
      assert.not(ledger.state.nodes.has(second.self as NodeId))
    },
  )

  story('a joiner two protocol versions ahead is rejected without spending its token', async () => {
    const [seed, joiner] = [await open('seed'), await open('joiner')]
    const { ledger, token } = foundCluster(seed)
    const { id, text } = token()
    const join = (protocol: number) =>
      joinCluster({
        transport: joiner,
        clock,
        seeds: [seed.addresses()[0] as string],
        token: text,
        facts: { ...registrationOf(joiner, 'joiner'), protocol },
      })
    const failure = await failureOf(join(3))
    assert.is(failure.code, 'E_VERSION')
    assert.match(failure.message, /protocol 3 and node seed still 1.*one version at a time/)
    assert.is(failure.hint, 'see the versions: tutti nodes -o wide')
    assert.is(ledger.state.tokens.get(id)?.usesLeft, 1)
    await join(2)
    assert.is(ledger.state.nodes.get(joiner.self as NodeId)?.protocol, 2)
  })

  story(
    'a joiner whose host uses the CIDR ranges of the cluster fails without spending its token',
    async () => {
      const [seed, joiner] = [await open('seed'), await open('joiner')]
      const { ledger, token } = foundCluster(seed)
      ledger.commit({ type: 'cluster/SetNetwork', atMs: clock.wallMs(), network: NETWORK_DEFAULT })
      const { id, text } = token()
      const join = joinCluster({
        transport: joiner,
        clock,
        seeds: [seed.addresses()[0] as string],
        token: text,
        facts: registrationOf(joiner, 'joiner'),
        async checkRanges({ pods }) {
          throw new Failure('E_CONFLICT', `${pods} is in use`)
        },
      })
      assert.is((await failureOf(join)).message, `${NETWORK_DEFAULT.pods} is in use`)
      assert.is(ledger.state.tokens.get(id)?.usesLeft, 1)
    },
  )

  story('a join without a valid secret writes nothing to the log', async () => {
    const [seed, stranger] = [await open('seed'), await open('stranger')]
    const { cluster, ledger, token } = foundCluster(seed)
    const { text } = token(-1)
    const before = ledger.state.index
    await failureOf(joinAs(stranger, [seed], text))
    await failureOf(joinAs(stranger, [seed], createToken(cluster.publicKey).text))
    assert.is(ledger.state.index, before)
  })

  story('a reused request id does not bypass the log, and an overlong one is rejected', async () => {
    const [seed, joiner, thief] = [await open('seed'), await open('joiner'), await open('thief')]
    const { ledger, token } = foundCluster(seed)
    const { id: tokenId, secret } = parseToken(token().text)
    ledger.submit({ type: 'token/Revoke', atMs: clock.wallMs(), id: token().id }, 'used')
    await joinAs(joiner, [seed], token().text)
    const { id: member, ...checked } = await checkMember(
      thief,
      seed.addresses()[0] as string,
      parseToken(token().text),
    )
    const proof = proofOf(secret, { ...checked, member, tokenId, joiner: thief.self })
    const admit = { type: 'admit', tokenId, proof, requestId: 'used', facts: registrationOf(thief, 'thief') }
    const values: unknown[] = []
    for await (const value of thief.callAddress(seed.addresses()[0] as string, 'join', admit, {
      timeoutMs: 5_000,
    }))
      values.push(value)
    assert.ok(ledger.state.nodes.has(thief.self as NodeId), 'the log admitted the node despite the reused id')
    const long = { ...admit, requestId: 'r'.repeat(65) }
    const refused = thief.callAddress(seed.addresses()[0] as string, 'join', long, { timeoutMs: 5_000 })
    const failure = await failureOf(
      (async () => {
        for await (const _ of refused);
      })(),
    )
    assert.is(failure.code, 'E_INVALID')
  })

  story('an existing member rejoins without spending a token use', async () => {
    const [seed, joiner] = [await open('seed'), await open('joiner')]
    const { ledger, token } = foundCluster(seed)
    await joinAs(joiner, [seed], token().text)
    const next = token()
    await joinAs(joiner, [seed], next.text)
    assert.is(ledger.state.tokens.get(next.id)?.usesLeft, 1)
  })

  story('a member that lost its log but kept its key is rejected with a repair hint', async () => {
    const [seed, joiner] = [await open('seed'), await open('joiner')]
    const { ledger, token } = foundCluster(seed)
    await joinAs(joiner, [seed], token().text)
    ledger.commit({ type: 'node/Update', atMs: 1, node: registrationOf(joiner, 'joiner') })
    const next = token()
    const failure = await failureOf(joinAs(joiner, [seed, seed], next.text))
    assert.is(failure.code, 'E_LOG_LOST')
    assert.match(failure.why ?? '', 'must not vote again with the same key')
    assert.match(failure.hint ?? '', 'tutti repair --join')
    assert.is(ledger.state.tokens.get(next.id)?.usesLeft, 1, 'the token is not spent')
  })

  story('a seed that already treats the joiner as a member still serves its join', async () => {
    const [seed, joiner] = [await open('seed'), await open('joiner')]
    const { token } = foundCluster(seed)
    seed.admit(new Set([seed.self, joiner.self]))
    assert.is((await joinAs(joiner, [seed], token().text)).members.length, 1)
  })

  story('a join is retried during an election, and spends the token once', async () => {
    const [seed, joiner] = [await open('seed'), await open('joiner')]
    const { ledger, token } = foundCluster(seed, silentLog, 2)
    // The token is single-use, so spending it twice would fail.
    await joinAs(joiner, [seed], token().text)
    assert.ok(ledger.state.nodes.has(joiner.self as NodeId))
  })

  story('a join is retried when the seed disconnects once', async () => {
    const [seed, joiner] = [await open('seed'), await open('joiner')]
    const { token } = foundCluster(seed)
    let callCount = 0
    const transport: ProvenCaller = {
      self: joiner.self,
      async *callAddress(...call) {
        callCount += 1
        if (callCount !== 2) yield* joiner.callAddress(...call)
      },
    }
    const seeds = [seed.addresses()[0] as string]
    const facts = registrationOf(joiner, 'joiner')
    assert.is((await joinCluster({ transport, clock, seeds, token: token().text, facts })).members.length, 1)
    assert.is(callCount, 4, 'two attempts of hello and admit')
  })

  story('seeds are tried in order, and the error lists them all if none responds', async () => {
    const [dead, seed, joiner] = [await open('dead'), await open('seed'), await open('joiner')]
    const { token } = foundCluster(seed)
    const [address] = dead.addresses()
    await dead.stop()
    const seeds = [address as string, seed.addresses()[0] as string]
    const facts = registrationOf(joiner, 'joiner')
    await joinCluster({ transport: joiner, clock, seeds, token: token().text, facts })
    const gone = [address as string, '127.0.0.1:1']
    const failure = await failureOf(
      joinCluster({ transport: joiner, clock, seeds: gone, token: token().text, facts }),
    )
    assert.is(failure.code, 'E_UNREACHABLE')
    for (const tried of gone) assert.ok(failure.why?.includes(tried), `${failure.why} names ${tried}`)
  })

  story('join requests for another identity, and malformed ones, are rejected', async () => {
    const [seed, joiner, thief] = [await open('seed'), await open('joiner'), await open('thief')]
    const { ledger } = foundCluster(seed)
    const facts = registrationOf(joiner, 'joiner')
    const admit = { type: 'admit', tokenId: 'x', proof: 'x', requestId: 'r', facts }
    for (const request of [
      admit,
      null,
      7,
      'hello',
      { type: 'admit' },
      { type: 'hello' },
      { ...admit, facts: { ...facts, labels: 'x' } },
    ]) {
      const values = thief.callAddress(seed.addresses()[0] as string, 'join', request, { timeoutMs: 5_000 })
      const failure = await failureOf(
        (async () => {
          for await (const _ of values);
        })(),
      )
      assert.is(failure.code, 'E_INVALID')
    }
    assert.is(ledger.state.nodes.size, 1)
  })
})

stories.run()
