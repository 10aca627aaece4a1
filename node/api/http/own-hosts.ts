/** The hostnames and IP addresses at which clients reach a server, for its certificate and its allowed origins. */
import { networkInterfaces } from 'node:os'
import { isWildcard } from '../../transport/host-port.ts'

/**
 * For a wildcard address, includes all addresses of the machine except scoped IPv6 ones, which a certificate cannot
 * name.
 */
export const ownHosts = (listen: string, names: readonly string[]): readonly string[] => {
  if (!isWildcard(listen)) return [...new Set([...names, listen])]
  const addresses = Object.values(networkInterfaces())
    .flatMap(list => list ?? [])
    .filter(({ scopeid }) => !scopeid)
    .map(({ address }) => address)
  return [...new Set([...names, 'localhost', ...addresses])]
}
