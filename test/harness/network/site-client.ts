/** Somebody who looks at a web site over HTTPS, and trusts one authority: rejects whenever a browser would warn. */
import { Agent, request } from 'node:https'
import type { TLSSocket } from 'node:tls'

export type SiteResponse = {
  readonly text: string
  /** Of the certificate. */
  readonly serial: string
}

export type SiteRequest = {
  readonly host: string
  /** PEM. */
  readonly ca: Buffer
  /** Of the node that answers. */
  readonly address: string
  /** Absent: each look has a connection of its own. */
  readonly agent?: Agent
}

const WITHIN_MS = 40_000

export const fetchSite = ({ host, ca, address, agent }: SiteRequest): Promise<SiteResponse> =>
  new Promise((resolve, reject) => {
    const options = { host: address, servername: host, headers: { host }, ca, timeout: WITHIN_MS }
    const asked = request({ ...options, agent: agent ?? false }, answer => {
      const { serialNumber } = (answer.socket as TLSSocket).getPeerCertificate()
      let text = ''
      answer.on('data', part => {
        text += part
      })
      answer.on('error', reject)
      answer.on('end', () =>
        answer.statusCode === 200
          ? resolve({ text, serial: serialNumber })
          : reject(new Error(`${answer.statusCode}: ${text}`)),
      )
    })
    asked.on('timeout', () => asked.destroy(new Error('no answer in time')))
    asked.on('error', reject)
    asked.end()
  })

/** Looks again and again at these nodes, on new and on kept connections. The returned function ends it, and tells what went wrong. */
export const pollSite = (
  addresses: readonly string[],
  site: Pick<SiteRequest, 'host' | 'ca'>,
): (() => Promise<{ readonly failures: readonly string[]; readonly count: number }>) => {
  const failures: string[] = []
  let count = 0
  let isOver = false
  const visitors = addresses.flatMap(address =>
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
    await Promise.all(visitors)
    return { failures, count }
  }
}
