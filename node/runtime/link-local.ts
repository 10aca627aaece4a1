/** Detects link-local addresses. Cloud metadata services, which hand out a machine's credentials, listen on them. */
import { BlockList, isIP } from 'node:net'

const LINK_LOCAL = new BlockList()
LINK_LOCAL.addSubnet('169.254.0.0', 16, 'ipv4')
LINK_LOCAL.addSubnet('fe80::', 10, 'ipv6')

/** Also matches IPv4-mapped IPv6 addresses. Returns false for a hostname. */
export const isLinkLocal = (address: string): boolean => {
  const family = isIP(address)
  return family !== 0 && LINK_LOCAL.check(address, family === 6 ? 'ipv6' : 'ipv4')
}
