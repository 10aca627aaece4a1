/** Normalises the hostnames and paths of sites (HTTP ingress routes). Pure. */
import { domainToASCII } from 'node:url'

const HOST = /^(?:\*\.)?[^\s/:*]+$/

/** Returns the hostname in lower case and Punycode, or null if the string is not a hostname. */
export const siteHost = (text: string): string | null => {
  const plain = text.trim().replace(/\.$/, '')
  if (!HOST.test(plain)) return null
  const isWildcard = plain.startsWith('*.')
  const ascii = domainToASCII(isWildcard ? plain.slice(2) : plain)
  return ascii === '' ? null : `${isWildcard ? '*.' : ''}${ascii}`
}

/**
 * Strips trailing slashes from a path prefix: `/api/` becomes `/api`, and `/`, which matches everything, becomes
 * undefined.
 */
export const sitePath = (path: string | undefined, isExact: boolean): string | undefined =>
  path === undefined || isExact ? path : path.replace(/(?<!\/)\/+$/, '') || undefined
