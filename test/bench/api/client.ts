/** A Kubernetes API client for load: HTTP/1.1 over TLS with keep-alive. It discards the bodies of good responses. */
import { Agent, request } from 'node:https'

export type Endpoints = {
  readonly token: string
  /** Each is `HOST:PORT`. */
  readonly addresses: readonly string[]
}

type Call = {
  readonly method: string
  readonly path: string
  readonly contentType?: string
  readonly body?: unknown
}

const IDLE_TIMEOUT_MS = 30_000

export class ApiClient {
  // The servers were just started on loopback by this process, with self-signed certificates.
  readonly #agent = new Agent({ keepAlive: true, rejectUnauthorized: false, timeout: IDLE_TIMEOUT_MS })
  readonly #endpoints: Endpoints

  constructor(endpoints: Endpoints) {
    this.#endpoints = endpoints
  }

  /** `position` selects a server, round-robin. Rejects unless the status is 2xx. */
  send(position: number, { method, path, contentType = 'application/json', body }: Call): Promise<void> {
    const { token, addresses } = this.#endpoints
    const [hostname, port] = addresses[position % addresses.length]!.split(':')
    const headers = { authorization: `Bearer ${token}`, 'content-type': contentType }
    return new Promise((resolve, reject) => {
      const sent = request({ agent: this.#agent, hostname, port, method, path, headers }, response => {
        const { statusCode = 0 } = response
        response.once('error', reject)
        if (statusCode < 300) return void response.once('end', resolve).resume()
        response.toArray().then(chunks => reject(new Error(`${statusCode} ${chunks.join('')}`)), reject)
      })
      sent.once('timeout', () => sent.destroy(new Error(`${method} ${path} timed out`)))
      sent.on('error', reject).end(body === undefined ? undefined : JSON.stringify(body))
    })
  }

  close(): void {
    this.#agent.destroy()
  }
}
