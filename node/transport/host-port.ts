/** Parses and formats peer addresses: `host:port` in Tutti, multiaddrs in libp2p. */
import { isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import { type ErrorCode, Failure, messageOf } from '../diagnostics/errors.ts'

export type HostPort = { readonly host: string; readonly port: number }

/** Parses `10.0.0.1:7701`, `[::1]:7701` or `ash.example:7701`. Throws E_INVALID for anything else. */
export const hostPortOf = (text: string): HostPort => {
  const match = /^(?:\[([0-9a-fA-F:]+)\]|([A-Za-z0-9.-]{1,253})):(\d{1,5})$/.exec(text)
  const host = match?.[1] ?? match?.[2]
  const port = Number(match?.[3])
  if (host === undefined || port > 65_535) {
    throw new Failure('E_INVALID', {
      message: `${JSON.stringify(text.slice(0, 100))} is not an address`,
      why: 'it must be HOST:PORT',
      try: '10.0.0.11:7701',
    })
  }
  return { host, port }
}

export const formatHostPort = ({ host, port }: HostPort): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`

export const isHostPort = (text: string): boolean => {
  try {
    hostPortOf(text)
    return true
  } catch {
    return false
  }
}

/** Converts `host:port` to the multiaddr that libp2p dials or listens on. */
export const multiaddrOf = (address: string): string => {
  const { host, port } = hostPortOf(address)
  const family = isIP(host)
  return `/${family === 4 ? 'ip4' : family === 6 ? 'ip6' : 'dns'}/${host}/tcp/${port}`
}

export const isWildcard = (host: string): boolean => host === '0.0.0.0' || host === '::'

/** Replaces a wildcard host with `address`, which other machines can reach. */
export const reachable = ({ host, port }: HostPort, address: string): HostPort =>
  isWildcard(host) ? { host: address, port } : { host, port }

export const reachableUrl = (url: string | null, address: string): string | null => {
  if (url === null) return null
  const { protocol, hostname, port } = new URL(url)
  const host = hostname.replace(/^\[|\]$/g, '')
  return `${protocol}//${formatHostPort(reachable({ host, port: Number(port) }, address))}`
}

/**
 * Matches the virtual interfaces of container engines, hypervisors and pods. Their addresses are not reachable from
 * other machines.
 */
const BRIDGE = /^(docker|br-|veth|cni|virbr|podman|tutti)/

/**
 * Returns the addresses to advertise for a listen address. For a wildcard host, these are the machine's addresses on
 * physical interfaces, else on virtual ones, else the loopback address.
 */
export const advertisedAddresses = (
  { host, port }: HostPort,
  interfaces: ReturnType<typeof networkInterfaces> = networkInterfaces(),
): readonly string[] => {
  if (!isWildcard(host)) return [formatHostPort({ host: host === 'localhost' ? '127.0.0.1' : host, port })]
  const external = Object.entries(interfaces).flatMap(([name, entries]) =>
    (entries ?? [])
      .filter(entry => !entry.internal && (entry.family === 'IPv4' || host === '::'))
      .filter(entry => !entry.address.toLowerCase().startsWith('fe80:'))
      .map(entry => ({
        isBridge: BRIDGE.test(name),
        address: formatHostPort({ host: entry.address, port }),
      })),
  )
  const real = external.filter(entry => !entry.isBridge)
  const chosen = (real.length > 0 ? real : external).map(entry => entry.address)
  return chosen.length > 0 ? chosen : [formatHostPort({ host: '127.0.0.1', port })]
}

/** Turns an error from binding the peer address into a Failure with advice for the operator. */
export const listenFailure = (listen: string, cause: unknown): Failure => {
  const text = messageOf(cause)
  const found = /\b(EADDRINUSE|EADDRNOTAVAIL|EACCES)\b/.exec(text)?.[1]
  const { host, port } = hostPortOf(listen)
  const advice: Record<string, { code: ErrorCode; why: string; try: string }> = {
    EADDRINUSE: {
      code: 'E_PORT_IN_USE',
      why: `another process, perhaps another node, listens on port ${port}`,
      try: `tutti start --listen ${formatHostPort({ host, port: port + 1 })}    or find it: ss -ltnp 'sport = :${port}'`,
    },
    EADDRNOTAVAIL: {
      code: 'E_INVALID',
      why: `${host} is not an address of this machine`,
      try: 'ip address    lists them',
    },
    EACCES: { code: 'E_INVALID', why: `port ${port} is privileged`, try: 'use a port from 1024 up' },
  }
  const known = found === undefined ? undefined : advice[found]
  const message = `cannot listen on ${listen} for peers`
  if (known === undefined)
    return new Failure('E_INTERNAL', { message, why: text.split('\n')[0] ?? '' }, { cause })
  return new Failure(known.code, { message, why: known.why, try: known.try, facts: { listen, port }, cause })
}
