/** The interface through which the reverse proxy gets the TLS certificates of sites. */
import type { SecureContext } from 'node:tls'

export type Certificates = {
  /** Whether a certificate is available for this hostname. */
  has(host: string): boolean
  /** Resolves with null if there is no certificate for this hostname. */
  contextFor(host: string): Promise<SecureContext | null>
  /** The certificate and its key as PEM, for HAProxy. Null if there is no certificate for this hostname. */
  textFor(host: string): Promise<string | null>
  /**
   * The response to one of the cluster's own ACME HTTP-01 challenges. Null if the token is not the cluster's, in which
   * case the site gets the request.
   */
  answerTo(token: string): Promise<string | null>
}

export const NO_CERTIFICATES: Certificates = {
  has: () => false,
  contextFor: async () => null,
  textFor: async () => null,
  answerTo: async () => null,
}
