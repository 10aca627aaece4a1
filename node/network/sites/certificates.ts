/** The certificates of sites, as the server needs them. */
import type { SecureContext } from 'node:tls'

export type Certificates = {
  /** Whether HTTPS works for this name. */
  has(host: string): boolean
  /** Null: there is no certificate for this name. */
  contextFor(host: string): Promise<SecureContext | null>
  /** The certificate and its key as text, for other programs. Null: there is none for this name. */
  textFor(host: string): Promise<string | null>
  /** The response to one of the cluster's own HTTP-01 challenges. Null: the token is of somebody else, so the site gets the request. */
  answerTo(token: string): Promise<string | null>
}

export const NO_CERTIFICATES: Certificates = {
  has: () => false,
  contextFor: async () => null,
  textFor: async () => null,
  answerTo: async () => null,
}
