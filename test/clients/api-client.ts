/** A JSON client with an admin token, for any API of a cluster. It retries on the next node when a node is down. */
import type { LocalCluster } from '../harness/local-cluster.ts'

const ATTEMPTS_MAX = 100
const PAUSE_MS = 100

type JsonResponse = {
  readonly status: number
  readonly text: string
  readonly warning: string
  read<Body>(): Body
}

export type Send = (method: string, path: string, document?: object, accept?: string) => Promise<JsonResponse>

export const clientOf = async (
  cluster: LocalCluster,
): Promise<{ readonly send: Send; readonly token: string }> => {
  const admin = cluster.node(0).client(AbortSignal.timeout(10_000))
  const { token } = await admin.createToken({ kind: 'api', role: 'admin' })
  const send: Send = async (method, path, document, accept = 'application/json') => {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const { apiAddress } = cluster.node(attempt % cluster.nodes.length)
      const response = await fetch(`http://${apiAddress}${path}`, {
        method,
        headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json', accept },
        ...(document === undefined ? {} : { body: JSON.stringify(document) }),
      }).catch(() => null)
      const text = await response?.text().catch(() => null)
      if (response && response.status < 500 && typeof text === 'string')
        return {
          status: response.status,
          text,
          warning: response.headers.get('warning') ?? '',
          read: () => JSON.parse(text),
        }
      await new Promise(done => setTimeout(done, PAUSE_MS))
    }
    throw new Error(`${method} ${path}: no node responds`)
  }
  return { send, token }
}
