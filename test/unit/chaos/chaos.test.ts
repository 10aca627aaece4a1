import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { coalescingClock } from '../../../node/async/clock.ts'
import { createChaos, isService } from '../../../node/chaos/chaos.ts'
import { failureOf } from '../../../node/diagnostics/errors.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import type { Transport } from '../../../node/transport/transport.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const world = () => {
  const time = virtualClock()
  const clock = coalescingClock(time)
  const sent: unknown[] = []
  const inner = {
    send: (_to: string, _channel: string, message: unknown) => sent.push(message) > 0,
    async *call() {
      yield 'answer'
    },
  } as unknown as Transport
  const chaos = createChaos({ clock, log: silentLog })
  return { time, chaos, sent, transport: chaos.breakTransport(inner) }
}

test('messages stay in order when an injected delay expires', () => {
  const { time, chaos, sent, transport } = world()
  chaos.inflict({ type: 'slow', delayMs: 1_000 }, 500)
  transport.send('birch', 'raft', 1)
  transport.send('birch', 'raft', 2)
  time.advance(600)
  assert.equal(sent, [], 'the messages are still delayed')
  transport.send('birch', 'raft', 3)
  time.advance(2_000)
  assert.equal(sent, [1, 2, 3])
  transport.send('birch', 'raft', 4)
  assert.equal(sent, [1, 2, 3, 4], 'messages are no longer delayed')
})

test('a call to a partitioned node fails with E_TIMEOUT when it is aborted or its deadline passes', async () => {
  const { time, chaos, transport } = world()
  chaos.inflict({ type: 'cut-off', from: ['birch'] }, 1_000)
  const caller = new AbortController()
  const codeOf = async (options: { readonly timeoutMs: number; readonly signal?: AbortSignal }) => {
    try {
      for await (const _ of transport.call('birch', 'api', {}, options)) return 'answered'
    } catch (thrown) {
      return failureOf(thrown).code
    }
    return 'ended'
  }
  const [left, late] = [codeOf({ timeoutMs: 60_000, signal: caller.signal }), codeOf({ timeoutMs: 5_000 })]
  caller.abort()
  assert.is(await left, 'E_TIMEOUT')
  time.advance(6_000)
  assert.is(await late, 'E_TIMEOUT', 'the call timed out during the partition')
  assert.is(await codeOf({ timeoutMs: 5_000 }), 'answered')
})

test('a daemon in a terminal that systemd started does not count as a service', () => {
  const terminal = { INVOCATION_ID: 'f1', SYSTEMD_EXEC_PID: '70' }
  assert.not(isService(terminal, 99), 'systemd would not restart this daemon')
  assert.ok(isService(terminal, 70), 'the daemon is the main process of a unit')
  assert.ok(isService({ INVOCATION_ID: 'f1', TUTTI_START: '' }, 99), "the daemon runs in Tutti's own unit")
})

test.run()
