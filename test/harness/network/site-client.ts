/** An HTTPS client for web sites that trusts one CA. It rejects whenever a browser would show a warning. */
import { Agent, request } from 'node:https'
import type { TLSSocket } from 'node:tls'

export type SiteResponse = {
  readonly text: string
  /** The serial number of the site's certificate. */
  readonly serial: string
}

export type SiteRequest = {
  readonly host: string
  /** The CA certificate, as PEM. */
  readonly ca: Buffer
  /** The address of the node to connect to. */
  readonly address: string
  /** If absent, each request uses a new connection. */
  readonly agent?: Agent
}

const WITHIN_MS = 40_000

export const fetchSite = ({ host, ca, address, agent }: SiteRequest): Promise<SiteResponse> =>
  new Promise((resolve, reject) => {
    const options = { host: address, servername: host, headers: { host }, ca, timeout: WITHIN_MS }
    const outgoing = request({ ...options, agent: agent ?? false }, response => {
      const { serialNumber } = (response.socket as TLSSocket).getPeerCertificate()
      let text = ''
      response.on('data', part => {
        text += part
      })
      response.on('error', reject)
      response.on('end', () =>
        response.statusCode === 200
          ? resolve({ text, serial: serialNumber })
          : reject(new Error(`${response.statusCode}: ${text}`)),
      )
    })
    outgoing.on('timeout', () => outgoing.destroy(new Error('the request timed out')))
    outgoing.on('error', reject)
    outgoing.end()
  })

/**
 * Requests the site from these nodes in a loop, on new and on keep-alive connections. The returned function stops the
 * loop and returns the failures.
 */
export const pollSite = (
  addresses: readonly string[],
  site: Pick<SiteRequest, 'host' | 'ca'>,
): (() => Promise<{ readonly failures: readonly string[]; readonly count: number }>) => {
  const failures: string[] = []
  let count = 0
  let isOver = false
  const clients = addresses.flatMap(address =>
    [new Agent({ keepAlive: true }), undefined].map(async agent => {
      while (!isOver)
        await fetchSite({ ...site, address, ...(agent === undefined ? {} : { agent }) }).then(
          () => count++,
          error => failures.push(`${address}: ${error.message}`),
        )
      agent?.destroy()
    }),
  )
  return async () => {
    isOver = true
    await Promise.all(clients)
    return { failures, count }
  }
}
