/** Sends requests to the Kubernetes core API group of a small cluster. */
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import type { ApiCluster } from '../../../../harness/api/api-cluster.ts'
import { ask } from '../../../../harness/api/client.ts'

export const CORE = '/api/v1/namespaces/default'

/** The fields of a response that tests read. */
export type ApiObject = {
  readonly data?: JsonMap
  readonly binaryData?: JsonMap
  readonly spec: JsonMap
  readonly status: JsonMap
  readonly metadata: {
    readonly name: string
    readonly annotations?: JsonMap
    readonly resourceVersion: string
    readonly uid: string
  }
  readonly items: readonly ApiObject[]
  readonly message?: string
}

export type Send = (status: number, method: string, path: string, body?: unknown) => Promise<ApiObject>

/**
 * Returns a function that sends a request and asserts its status. A path without `/api` is relative to the default
 * namespace.
 */
export const sender =
  ({ local }: ApiCluster): Send =>
  async (status, method, path, body) => {
    const fullPath = path.startsWith('/api') ? path : CORE + path
    const response = await ask(local, fullPath, { method, ...(body === undefined ? {} : { body }) })
    assert.is(response.status, status, `${method} ${fullPath} returned ${response.text}`)
    return response.json<ApiObject>()
  }

export const object = (kind: string, name: string, fields: object): JsonMap => ({
  apiVersion: 'v1',
  kind,
  metadata: { name },
  ...fields,
})
