/** The head of a request that becomes a conversation of its own kind, such as a WebSocket, as the pod gets it. Pure. */
import type { IncomingMessage } from 'node:http'
import type { SiteView } from '../../../scheduler/index.ts'
import { type Origin, requestHeaders } from './headers.ts'
import { pathFor } from './table.ts'

export const upgradeText = (
  { method = 'GET', url = '/', headers, rawHeaders }: IncomingMessage,
  origin: Origin,
  site: SiteView,
): Buffer => {
  const all = [
    ...requestHeaders(rawHeaders, origin),
    'connection',
    'upgrade',
    'upgrade',
    headers.upgrade ?? '',
  ]
  const lines = Array.from({ length: all.length / 2 }, (_, at) => `${all[2 * at]}: ${all[2 * at + 1]}\r\n`)
  return Buffer.from(`${method} ${pathFor(site, url)} HTTP/1.1\r\n${lines.join('')}\r\n`, 'latin1')
}

/** Only the status 101 changes the protocol (RFC 9110, section 7.8). `answer`: the first bytes from the pod. */
export const isSwitching = (answer: Buffer): boolean =>
  /^HTTP\/1\.[01] 101/.test(answer.toString('latin1', 0, 12))
