/** Waits for the certificate of a site, which both platforms order in the background. */
import { readFileSync } from 'node:fs'
import { connect } from 'node:tls'
import { until } from '../../harness/run-command.ts'
import { WITHIN_MS } from './platform.ts'

const HANDSHAKE_MS_MAX = 10_000
const POLL_MS = 300

/** Returns null if the TLS handshake succeeds. */
const findHandshakeError = (hostname: string, ca: Buffer): Promise<string | null> =>
  new Promise(resolve => {
    const socket = connect({ host: hostname, servername: hostname, port: 443, ca }, () => {
      socket.end()
      resolve(null)
    })
    socket.setTimeout(HANDSHAKE_MS_MAX, () => socket.destroy(new Error('the handshake has timed out')))
    socket.on('error', (error: Error) => resolve(error.message))
  })

export const awaitCertificate = async (
  hostname: string,
  caFile: string,
  readLog: () => string,
): Promise<void> => {
  const ca = readFileSync(caFile)
  let error: string | null = null
  const isTrusted = async (): Promise<true | null> => {
    error = await findHandshakeError(hostname, ca)
    return error === null || null
  }
  await until(`a certificate for ${hostname}`, WITHIN_MS, isTrusted, () => `${error}\n${readLog()}`, POLL_MS)
}
