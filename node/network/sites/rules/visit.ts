/** A request on its way through the rules of its site. */
import type { Budget } from '../budget.ts'
import { HOP_BY_HOP, type Origin } from '../headers.ts'
import type { Reply, WebRequest } from '../refusal.ts'

export type Visit = {
  /** As the client sent it. */
  readonly request: WebRequest
  /** By the trusted proxies of the site whose rule is applied. */
  origin: Origin
  /** The request target, after the rewrites so far. */
  url: string
  /** For the pod. Hop-by-hop headers are already gone, so `Connection` cannot remove what a rule sets. */
  readonly headers: string[]
  bodyBytesMax: number
  isCompressed: boolean
  /** Each changes the headers of the response in place. They run in reverse order. */
  readonly responseEdits: ((headers: string[]) => void)[]
  readonly budget: Budget
}

/** A compiled rule. It answers the request itself, or returns null to pass it on. */
export type Step = (visit: Visit) => Reply | null | Promise<Reply | null>

/** Rules cannot change these headers: the two sides would disagree about where a message ends. */
export const isFraming = (name: string): boolean => {
  const plain = name.toLowerCase().replaceAll('_', '-')
  return HOP_BY_HOP.has(plain) || plain === 'content-length' || plain === 'expect' || plain === 'trailer'
}

/** Node writes each character of a header as one byte. */
export const toHeaderText = (text: string): string => Buffer.from(text).toString('latin1')

/** Percent-encodes what a user wrote into a URL and no request line may have. */
export const toUrlText = (text: string): string => text.toWellFormed().replace(/[^!-~]+/g, encodeURI)
