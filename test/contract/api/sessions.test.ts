/** Exec sessions over the native API: what the server does when a client disconnects. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { connect } from '../../../cli/client/http.ts'
import { SESSION_PROTOCOL } from '../../../node/dialects/native/schema/sessions.ts'
import { scriptedSession } from '../../../node/runtime/sessions/scripted-session.ts'
import { closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { spec } from '../../harness/api/world.ts'

const test = suite('sessions over the native API')
test.after(closeAll)

test('a client that disconnects closes its session, even while the command prints nothing', async () => {
  const closed = Promise.withResolvers<void>()
  const { world, local } = await startApiCluster(['ash'], {
    openSession: async (_, { signal }) =>
      scriptedSession(async function* (_input, gone) {
        yield { type: 'end', stream: 'stdin' }
        gone.addEventListener('abort', () => closed.resolve())
        await closed.promise
      }, signal),
  })
  world.apply(spec('web'))
  world.settle()
  const connection = await connect(
    { addresses: [`unix:${'socketPath' in local ? local.socketPath : ''}`], token: null },
    {
      method: 'POST',
      path: '/tutti/v1/exec/web',
      body: { command: ['sleep', '1000'] },
      upgrade: SESSION_PROTOCOL,
      signal: AbortSignal.timeout(5_000),
    },
  )
  await new Promise(begun => connection.once('data', begun))
  connection.destroy()
  const late = new Promise(done => setTimeout(() => done('still open'), 3_000).unref())
  assert.is(await Promise.race([closed.promise.then(() => 'closed'), late]), 'closed')
})

test.run()
