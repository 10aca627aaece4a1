import type { Connection, PeerId as Libp2pPeerId, MultiaddrConnection } from '@libp2p/interface'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { Links } from '../../../node/transport/links.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const peerOf = (name: string) => ({ toString: () => name }) as Libp2pPeerId

/** A fake libp2p connection with only the fields that `Links` uses. */
const connectionTo = (name: string, direction: 'inbound' | 'outbound') => {
  const target = new EventTarget()
  const connection = {
    id: `${name} ${direction}`,
    remotePeer: peerOf(name),
    direction,
    streams: [],
    isAborted: false,
    addEventListener: target.addEventListener.bind(target),
    abort() {
      connection.isAborted = true
      target.dispatchEvent(new Event('close'))
    },
  }
  return connection as typeof connection & Connection
}

const linksOf = (self: string, peer: string) => {
  const clock = virtualClock()
  const links = new Links({
    self,
    clock,
    log: silentLog,
    onOpened: link => {
      link.isConfirmed = true
    },
    onClosed: () => undefined,
    isMemberHost: () => true,
    isBanned: () => false,
  })
  links.admit(new Set([self, peer]))
  const gater = links.gater()
  return {
    clock,
    links,
    /** Returns true if the gater allows an outbound dial. */
    dials: () => gater.denyOutboundConnection?.(peerOf(peer), {} as never) !== true,
    accepts: () => gater.denyInboundEncryptedConnection?.(peerOf(peer), {} as MultiaddrConnection) !== true,
  }
}

test('an outbound dial is denied if an inbound connection from the peer is open', () => {
  const { links, dials } = linksOf('ash', 'oak')
  links.opened(connectionTo('oak', 'inbound'))
  assert.not(dials())
})

test('an outbound dial is denied while an accepted inbound connection is still opening', () => {
  const { clock, dials, accepts } = linksOf('ash', 'oak')
  assert.ok(accepts())
  assert.not(dials())
  clock.advance(10_000)
  assert.ok(dials(), 'the inbound connection never opened')
})

test('when two peers dial each other simultaneously, the dial of the lower id wins', () => {
  const { clock, links, dials, accepts } = linksOf('ash', 'oak')
  assert.ok(dials())
  assert.not(accepts())
  const own = connectionTo('oak', 'outbound')
  links.opened(own)
  clock.advance(4_000)
  assert.not(accepts())
  assert.not(own.isAborted)
})

test('a new connection of a peer replaces the old one', () => {
  const { clock, links, accepts } = linksOf('ash', 'oak')
  const own = connectionTo('oak', 'outbound')
  links.opened(own)
  clock.advance(10_000)
  assert.ok(accepts())
  assert.ok(own.isAborted)
})

test.run()
