import { EventEmitter } from 'node:events'
import { StreamStateError } from '@libp2p/interface'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { guardProcess } from '../../../node/lifecycle/uncaught-exceptions.ts'

const guarded = () => {
  const emitter = new EventEmitter()
  const reasons: string[] = []
  const release = guardProcess(emitter, { log: silentLog, onFatal: reason => reasons.push(reason) })
  return { emitter, reasons, release }
}

test('a write to a closed libp2p stream does not stop the daemon', () => {
  const { emitter, reasons } = guarded()
  emitter.emit('uncaughtException', new StreamStateError('Cannot write to a stream that is closed'))
  emitter.emit('unhandledRejection', new StreamStateError('Cannot write to a stream that is closing'))
  assert.equal(reasons, [])
})

test('any other uncaught exception or rejection stops the daemon, with its message', () => {
  const { emitter, reasons } = guarded()
  emitter.emit('uncaughtException', new TypeError('x is not a function'))
  emitter.emit('unhandledRejection', 'a text')
  assert.equal(reasons, ['x is not a function', 'a text'])
})

test('releasing the guard removes its listeners', () => {
  const { emitter, release } = guarded()
  release()
  assert.is(emitter.listenerCount('uncaughtException') + emitter.listenerCount('unhandledRejection'), 0)
})

test.run()
