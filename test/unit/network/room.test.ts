// Who makes way when a node has too many visitors.
import { EventEmitter } from 'node:events'
import type { Socket } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { ConnectionLimiter } from '../../../node/network/sites/connection-limiter.ts'

let port = 0
const visitor = (remoteAddress: string) => {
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

test('silent connections make way, first the oldest of whoever has the most', () => {
  const room = new ConnectionLimiter(5)
  const [one, ...greedy] = ['a', 'b', 'b', 'b', 'b'].map(visitor)
  for (const socket of [one!, ...greedy]) assert.ok(room.enter(socket))
  room.find(greedy[0]!).requests++
  assert.ok(room.enter(visitor('c')))
  assert.equal(
    [one!, ...greedy].map(({ isOpen }) => isOpen),
    [true, true, false, true, true],
  )
  assert.is(room.size, 5)
})

test('nobody who is served is sent away for another one', () => {
  const room = new ConnectionLimiter(2)
  const all = ['a', 'b'].map(visitor)
  for (const socket of all) {
    room.enter(socket)
    room.find(socket).requests++
  }
  assert.not(room.enter(visitor('c')))
  room.find(all[0]!).requests--
  assert.ok(room.enter(visitor('c')))
  assert.equal(
    all.map(({ isOpen }) => isOpen),
    [false, true],
  )
  room.close({ isAll: false })
  assert.is(room.size, 1)
  room.close({ isAll: true })
  assert.is(room.size, 0)
})

test.run()
