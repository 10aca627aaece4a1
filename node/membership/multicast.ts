/** Multicast on the local networks, for the announcements of `discovery.ts`. */
import { createSocket } from 'node:dgram'
import { isIPv4 } from 'node:net'
import { networkInterfaces } from 'node:os'
import type { MulticastNetwork } from './discovery.ts'

/** The group is in the organization-local scope (RFC 2365). */
const GROUP = '239.255.77.1'
const PORT = 7702
/** A TTL of 1 keeps packets on the local network. */
const HOPS = 1

/** `listenHost` is the host on which this node listens. A wildcard address selects all networks. */
export const multicast = (listenHost: string): MulticastNetwork => ({
  hosts: () => interfacesFor(listenHost),
  open(host, on) {
    const socket = createSocket({ type: 'udp4', reuseAddr: true })
    let isClosed = false
    socket.on('error', on.failed)
    socket.on('message', on.received)
    socket.bind(PORT, () => {
      try {
        socket.addMembership(GROUP, host)
        socket.setMulticastInterface(host)
        socket.setMulticastTTL(HOPS)
        socket.setMulticastLoopback(true)
      } catch (thrown) {
        on.failed(thrown)
      }
    })
    socket.unref()
    return {
      send: text => socket.send(text, PORT, GROUP, error => error !== null && on.failed(error)),
      close() {
        if (isClosed) return
        isClosed = true
        socket.close()
      },
    }
  },
})

const interfacesFor = (host: string): readonly string[] => {
  if (host !== '0.0.0.0' && host !== '::') return isIPv4(host) ? [host] : []
  return Object.values(networkInterfaces())
    .flatMap(list => list ?? [])
    .filter(entry => entry.family === 'IPv4' && !entry.internal)
    .map(entry => entry.address)
}
