/** Host names and paths of sites, as the model has them. Pure. */
import { domainToASCII } from 'node:url'

const HOST = /^(?:\*\.)?[^\s/:*]+$/

/** In lower case, and names in other alphabets as DNS has them. Null: it is no host name. */
export const siteHost = (text: string): string | null => {
  const plain = text.trim().replace(/\.$/, '')
  if (!HOST.test(plain)) return null
  const isWild = plain.startsWith('*.')
  const ascii = domainToASCII(isWild ? plain.slice(2) : plain)
  return ascii === '' ? null : `${isWild ? '*.' : ''}${ascii}`
}

/** Below `/api/` is below `/api`, and everything is below `/`: undefined. */
export const sitePath = (path: string | undefined, isExact: boolean): string | undefined =>
  path === undefined || isExact ? path : path.replace(/(?<!\/)\/+$/, '') || undefined
