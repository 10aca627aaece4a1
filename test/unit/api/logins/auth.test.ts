/** Authentication with cluster tokens. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createAuthenticator } from '../../../../node/api/logins/auth.ts'
import { createLogins } from '../../../../node/api/logins/logins.ts'
import { createToken } from '../../../../node/membership/token.ts'
import { virtualClock } from '../../../harness/virtual-clock.ts'
import { World } from '../../scheduler/fixtures.ts'

test('a token that another node just created is accepted after catching up', async () => {
  const world = new World().init('ash')
  const clock = virtualClock(0)
  const { text, id, secretHash } = createToken('cluster')
  let catchUps = 0
  const authenticate = createAuthenticator({
    state: () => world.state,
    clock,
    logins: createLogins({ state: () => world.state, clock, randomId: () => 'never' }),
    authenticateOthers: () => null,
    note: () => undefined,
    async catchUp() {
      if (catchUps++ === 0) return
      const token = { id, kind: 'api', role: 'viewer', secretHash, labels: {}, uses: null } as const
      world.ok({ type: 'token/Create', token: { ...token, expiresAtMs: world.nowMs + 60_000 } })
    },
  })
  const logIn = async () => authenticate({ authorization: `Bearer ${text}`, address: '192.0.2.1', path: '/' })
  await logIn().then(
    () => assert.unreachable('the token does not exist yet'),
    thrown => assert.is(thrown.code, 'E_AUTH'),
  )
  assert.is((await logIn()).role, 'viewer')
  await logIn()
  assert.is(catchUps, 2, 'a known token needs no request to the leader')
})

test.run()
