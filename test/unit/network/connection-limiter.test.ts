// Which connections are evicted when a node reaches its limit of client connections.
import { EventEmitter } from 'node:events'
import type { Socket } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { ConnectionLimiter } from '../../../node/network/sites/connection-limiter.ts'

let port = 0
const socketFrom = (remoteAddress: string) => {
  const socket = Object.assign(new EventEmitter(), {
    remoteAddress,
    remotePort: ++port,
    isOpen: true,
    destroy: () => {},
  })
  socket.destroy = () => {
    socket.isOpen = false
    socket.emit('close')
  }
  return socket as typeof socket & Socket
}

test('at the limit, the oldest idle connection of the address with the most connections is evicted', () => {
  const limiter = new ConnectionLimiter(5)
  const [one, ...greedy] = ['a', 'b', 'b', 'b', 'b'].map(socketFrom)
  for (const socket of [one!, ...greedy]) assert.ok(limiter.enter(socket))
  limiter.find(greedy[0]!).requests++
  assert.ok(limiter.enter(socketFrom('c')))
  assert.equal(
    [one!, ...greedy].map(({ isOpen }) => isOpen),
    [true, true, false, true, true],
  )
  assert.is(limiter.size, 5)
})

test('a connection with a request in flight is never evicted', () => {
  const limiter = new ConnectionLimiter(2)
  const all = ['a', 'b'].map(socketFrom)
  for (const socket of all) {
    limiter.enter(socket)
    limiter.find(socket).requests++
  }
  assert.not(limiter.enter(socketFrom('c')))
  limiter.find(all[0]!).requests--
  assert.ok(limiter.enter(socketFrom('c')))
  assert.equal(
    all.map(({ isOpen }) => isOpen),
    [false, true],
  )
  limiter.close({ isAll: false })
  assert.is(limiter.size, 1)
  limiter.close({ isAll: true })
  assert.is(limiter.size, 0)
})

test.run()
