/**
 * Certificate pinning. A token contains a pin of its cluster's key. The server's CA is verified against that pin before
 * the token is sent.
 */
import { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { connect, type DetailedPeerCertificate, type TLSSocket } from 'node:tls'
import { isEndorsed } from '../../node/ca/endorsement.ts'
import { Failure } from '../../node/diagnostics/errors.ts'
import { formatHostPort } from '../../node/transport/host-port.ts'

export type Server = { readonly host: string; readonly port: number }

const HANDSHAKE_TIMEOUT_MS = 5_000
/** The maximum chain length. A node sends two certificates: its own and the CA's. */
const CHAIN_MAX = 8

/**
 * Returns the server's CA certificate (PEM) if it matches the pin. Later connections are verified against that CA.
 * Throws E_JOIN_WRONG_CLUSTER, or a network error.
 */
export const fetchPinnedCa = async (server: Server, pin: string, signal: AbortSignal): Promise<string> => {
  const socket = await handshake(server, signal)
  try {
    const authority = chainOf(socket.getPeerCertificate(true)).find(certificate =>
      isEndorsed(certificate, pin),
    )
    if (authority !== undefined) return authority.toString()
  } finally {
    socket.destroy()
  }
  throw new Failure('E_JOIN_WRONG_CLUSTER', {
    message: `${formatHostPort(server)} does not belong to the cluster of the token`,
    why: 'its certificate is not signed by that cluster, so the token was not sent',
    try: 'check the address, or create a token on that cluster: tutti token create --role viewer',
  })
}

/** Opens an unverified TLS connection, only to read the server's certificates. No data is sent over it. */
const handshake = ({ host, port }: Server, signal: AbortSignal): Promise<TLSSocket> =>
  new Promise((resolve, reject) => {
    const name = isIP(host) === 0 ? { servername: host } : {}
    const socket = connect({ host, port, ...name, rejectUnauthorized: false })
    const fail = (thrown: unknown): void => {
      socket.destroy()
      reject(thrown)
    }
    const abort = (): void => fail(signal.reason)
    signal.addEventListener('abort', abort, { once: true })
    socket.setTimeout(HANDSHAKE_TIMEOUT_MS, () => fail(new Error('TLS handshake timed out')))
    socket.once('error', fail)
    socket.once('secureConnect', () => {
      signal.removeEventListener('abort', abort)
      resolve(socket)
    })
  })

const chainOf = (first: DetailedPeerCertificate): readonly X509Certificate[] => {
  const chain: X509Certificate[] = []
  let next: DetailedPeerCertificate | undefined = first
  while (next?.raw !== undefined && chain.length < CHAIN_MAX) {
    chain.push(new X509Certificate(next.raw))
    // A self-signed certificate is its own issuer.
    next = next.issuerCertificate === next ? undefined : next.issuerCertificate
  }
  return chain
}
