/** A small cluster with its Kubernetes API, and documents as kubectl sends them. */
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import type { State, WorkloadSpec } from '../../../../../scheduler/index.ts'
import { type ApiCluster, startApiCluster } from '../../../../harness/api/api-cluster.ts'
import { ask } from '../../../../harness/api/client.ts'

export const APPS = '/apis/apps/v1/namespaces/default'

/** The fields of a response that tests read. */
export type ApiObject = {
  readonly kind: string
  readonly message?: string
  readonly metadata: JsonMap & { readonly name: string }
  readonly spec: JsonMap
  readonly status: JsonMap & { readonly conditions?: readonly JsonMap[] }
  readonly items: readonly ApiObject[]
}

export class KubernetesCluster {
  readonly api: ApiCluster

  private constructor(started: ApiCluster) {
    this.api = started
  }

  static async start(names = ['ash', 'birch', 'cedar']): Promise<KubernetesCluster> {
    return new KubernetesCluster(await startApiCluster(names))
  }

  /** Sends a request, and asserts the response status. */
  async send(status: number, method: string, path: string, body?: unknown): Promise<ApiObject> {
    const response = await ask(this.api.local, path, { method, ...(body === undefined ? {} : { body }) })
    assert.is(response.status, status, `${method} ${path} returned ${response.text}`)
    return response.json<ApiObject>()
  }

  get(path: string): Promise<ApiObject> {
    return this.send(200, 'GET', path)
  }

  /** Sends a JSON merge patch. */
  async patch(path: string, body: unknown): Promise<ApiObject> {
    const headers = { 'content-type': 'application/merge-patch+json' }
    const response = await ask(this.api.local, path, { method: 'PATCH', headers, body })
    assert.is(response.status, 200, `PATCH ${path} returned ${response.text}`)
    this.api.world.settle()
    return response.json<ApiObject>()
  }

  /** Creates an object, and lets its pods start. */
  async create(path: string, body: unknown): Promise<ApiObject> {
    const created = await this.send(201, 'POST', path, body)
    this.api.world.settle()
    return created
  }

  get state(): State {
    return this.api.world.log.state
  }

  specOf(name: string): WorkloadSpec | undefined {
    return this.state.workloads.get(name)?.spec
  }
}

export const template = (image = 'nginx:1'): JsonMap => ({
  metadata: { labels: { app: 'web' } },
  spec: { containers: [{ name: 'nginx', image }] },
})

export const deployment = (spec: JsonMap = {}, name = 'web'): JsonMap => document('Deployment', name, spec)

export const document = (kind: string, name: string, spec: JsonMap): JsonMap => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name },
  spec: { selector: { matchLabels: { app: 'web' } }, template: template(), ...spec },
})
