/** The mutable context of a request while it passes through its site's rules. */
import type { Budget } from '../budget.ts'
import { HOP_BY_HOP, type Origin } from '../headers.ts'
import type { Reply, WebRequest } from '../responses.ts'

export type Visit = {
  /** The original request. */
  readonly request: WebRequest
  /** The client, determined with the trusted proxies of the site whose rule is running. */
  origin: Origin
  /** The request target, after the rewrites so far. */
  url: string
  /**
   * The headers to send to the pod. Hop-by-hop headers are already removed, so a client cannot use `Connection` to
   * remove a header that a rule sets.
   */
  readonly headers: string[]
  bodyBytesMax: number
  isCompressed: boolean
  /** Functions that edit the response headers in place. They run in reverse order. */
  readonly responseEdits: ((headers: string[]) => void)[]
  readonly budget: Budget
}

/** A compiled rule. Returns a response, or null to pass the request on to the next step. */
export type Step = (visit: Visit) => Reply | null | Promise<Reply | null>

/**
 * Whether a header affects message framing. Rules cannot change such headers, because client and pod would disagree
 * about where a message ends.
 */
export const isFraming = (name: string): boolean => {
  const plain = name.toLowerCase().replaceAll('_', '-')
  return HOP_BY_HOP.has(plain) || plain === 'content-length' || plain === 'expect' || plain === 'trailer'
}

/** Encodes a header value as UTF-8 bytes, because Node writes each character of a header as one byte. */
export const toHeaderText = (text: string): string => Buffer.from(text).toString('latin1')

/** Percent-encodes the characters of a user-supplied URL that are not allowed in a request line. */
export const toUrlText = (text: string): string => text.toWellFormed().replace(/[^!-~]+/g, encodeURI)
