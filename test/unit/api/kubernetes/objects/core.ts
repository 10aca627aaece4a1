/** Requests to the core group of Kubernetes' API of a small cluster. */
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import type { ApiCluster } from '../../../../harness/api/api-cluster.ts'
import { ask } from '../../../../harness/api/client.ts'

export const CORE = '/api/v1/namespaces/default'

/** The part of an answer that tests read. */
export type Shown = {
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
  readonly items: readonly Shown[]
  readonly message?: string
}

export type Send = (status: number, method: string, path: string, body?: unknown) => Promise<Shown>

/** The answer must have the status. A path without `/api` is within the default namespace. */
export const sender =
  ({ local }: ApiCluster): Send =>
  async (status, method, path, body) => {
    const whole = path.startsWith('/api') ? path : CORE + path
    const answer = await ask(local, whole, { method, ...(body === undefined ? {} : { body }) })
    assert.is(answer.status, status, `${method} ${whole} answers ${answer.text}`)
    return answer.json<Shown>()
  }

export const object = (kind: string, name: string, fields: object): JsonMap => ({
  apiVersion: 'v1',
  kind,
  metadata: { name },
  ...fields,
})
