/** Which IP addresses a host name stands for here, and which of this machine's own addresses others come in at. */
import { lookup } from 'node:dns/promises'
import { isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import { isLoopback } from '../../scheduler/index.ts'
import { Failure, messageOf } from '../diagnostics/errors.ts'
import { advertisedAddresses, type HostPort, hostPortOf, isWildcard } from './host-port.ts'

type Interfaces = ReturnType<typeof networkInterfaces>

export type LookUp = (name: string) => Promise<readonly string[]>

export const lookUpName: LookUp = async name =>
  (await lookup(name, { all: true })).map(found => found.address)

/** What Debian's installer writes into /etc/hosts for the machine's own name (Debian Reference, 5.1.1). */
const DEBIAN_OWN_NAME = '127.0.1.1'

/**
 * The one IP address to use for `host`, IPv4 if it has one. Throws E_INVALID when the name stands for none, and E_UNREACHABLE
 * when that cannot be found out now, as at the start of a machine: a service then tries again.
 */
export const ipAddressOf = async (
  host: string,
  flag: string,
  lookUp: LookUp,
  interfaces: Interfaces = networkInterfaces(),
): Promise<string> => {
  if (isIP(host) !== 0) return host
  if (host === 'localhost') return '127.0.0.1'
  const found = await lookUp(host).catch(thrown => {
    throw thrown.code === 'EAI_AGAIN' ? noNameServer(host, flag) : unknownName(host, flag, messageOf(thrown))
  })
  const others = found.filter(address => address !== DEBIAN_OWN_NAME)
  const chosen = others.find(address => isIP(address) === 4) ?? others[0]
  if (chosen !== undefined) return chosen
  if (found.length === 0) throw unknownName(host, flag, 'the name has no address')
  return outwardAddress({ host: '0.0.0.0', port: 0 }, interfaces)
}

/**
 * Where programs of this machine can listen so that callers of `address` reach them: that address, or, when a router
 * translates it, the machine's own.
 */
export const bindAddressFor = (
  address: string,
  listen: HostPort,
  interfaces: Interfaces = networkInterfaces(),
): string => {
  const own = Object.values(interfaces).flatMap(entries => (entries ?? []).map(entry => entry.address))
  const isOwn = isWildcard(address) || isLoopback(address) || own.includes(address)
  // Without any network yet, the address may still come.
  if (isOwn || own.every(isLoopback)) return address
  return outwardAddress(listen, interfaces)
}

const outwardAddress = (listen: HostPort, interfaces: Interfaces): string =>
  hostPortOf(advertisedAddresses(listen, interfaces)[0] as string).host

const noNameServer = (host: string, flag: string): Failure =>
  new Failure('E_UNREACHABLE', {
    message: `${flag} ${host} cannot be resolved now`,
    why: 'no name server answers',
    try: 'start the node again when one does, add the name to /etc/hosts, or name an IP address',
  })

const unknownName = (host: string, flag: string, why: string): Failure =>
  new Failure('E_INVALID', {
    message: `${flag} ${host} is not a name that this machine can resolve`,
    why,
    try: `name an IP address: ${flag} ${flag === '--listen' ? '10.0.0.11:7701' : '10.0.0.11'}`,
  })
