/** API clients for multi-tenancy tests: the local admin, and operators that are bound to a namespace. */
import * as assert from 'uvu/assert'
import type { Grant } from '../../../../scheduler/index.ts'
import { type ApiCluster, bearer } from '../api-cluster.ts'
import { type ApiResponse, ask, type Endpoint } from '../client.ts'

export type Client = {
  readonly headers: Readonly<Record<string, string>>
  send(method: string, path: string, body?: unknown): Promise<ApiResponse>
  /** Fails the test unless the status is below 300. */
  must(method: string, path: string, body?: unknown): Promise<ApiResponse>
  /** Fails the test unless the status is 403, and returns the text. */
  isRefused(method: string, path: string, body?: unknown): Promise<string>
}

export const clientOf = (endpoint: Endpoint, headers: Readonly<Record<string, string>> = {}): Client => {
  const send: Client['send'] = (method, path, body) => {
    const type = method === 'PATCH' && path.startsWith('/api') ? 'merge-patch+json' : 'json'
    return ask(endpoint, path, {
      method,
      body,
      headers: { 'content-type': `application/${type}`, ...headers },
    })
  }
  return {
    headers,
    send,
    async must(method, path, body) {
      const answer = await send(method, path, body)
      assert.ok(answer.status < 300, `${method} ${path}: ${answer.status} ${answer.text}`)
      return answer
    },
    async isRefused(method, path, body) {
      const { status, text } = await send(method, path, body)
      assert.is(status, 403, `${method} ${path} ${JSON.stringify(body)}: ${status} ${text}`)
      return text
    },
  }
}

export const tenantOf = async (
  cluster: ApiCluster,
  namespace: string,
  grants: readonly Grant[] = [],
): Promise<Client> =>
  clientOf(cluster.remote, bearer(await cluster.tokenFor('operator', { namespace, grants })).headers)

export const WORKLOADS = '/tutti/v1/workloads'

/** The body that applies a workload file with one container. */
export const workloadOf = (name: string, container: object = {}, more: object = {}): object => ({
  spec: { name, pod: { containers: [{ image: 'nginx', ...container }] }, ...more },
})

/** The body that creates or changes a config or secret. */
export const configOf = (name: string, value: string, more: object = {}): object => ({
  name,
  data: { value: Buffer.from(value).toString('base64') },
  ...more,
})
