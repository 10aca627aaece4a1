/** A node with a few objects, and helpers that list and watch them through the Kubernetes API. */
import * as assert from 'uvu/assert'
import type { ApiDeps } from '../../../../../node/api/deps.ts'
import type { KubernetesObject } from '../../../../../node/dialects/kubernetes/core/object.ts'
import { CHANGES_KEPT_BYTES_MAX } from '../../../../../scheduler/state/changes.ts'
import { type ApiCluster, startApiCluster } from '../../../../harness/api/api-cluster.ts'
import { ask, follow, type Stream } from '../../../../harness/api/client.ts'

export const INGRESSES = '/apis/networking.k8s.io/v1/ingresses'
const ofNamespace = (namespace: string): string =>
  INGRESSES.replace('ingresses', `namespaces/${namespace}/ingresses`)

export type Listed = {
  readonly kind: string
  readonly apiVersion: string
  readonly message?: string
  readonly reason?: string
  readonly metadata: {
    readonly resourceVersion: string
    readonly continue?: string
    readonly remainingItemCount?: number
  }
  readonly items: readonly KubernetesObject[]
  readonly columnDefinitions: readonly { readonly name: string; readonly priority: number }[]
  readonly rows: readonly { readonly cells: readonly unknown[]; readonly object: KubernetesObject | null }[]
}

export type WatchEvent = { readonly type: string; readonly object: KubernetesObject & Listed }

export class ObjectCluster {
  readonly api: ApiCluster

  private constructor(started: ApiCluster) {
    this.api = started
  }

  static async start(changes: Partial<ApiDeps> = {}): Promise<ObjectCluster> {
    return new ObjectCluster(await startApiCluster(['ash'], changes))
  }

  async put(name: string, labels: Readonly<Record<string, string>> = {}, namespace = 'default') {
    const backend = { service: { name, port: { number: 80 } } }
    const body = {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { name, namespace, labels },
      spec: {
        rules: [
          { host: `${namespace}.test`, http: { paths: [{ path: `/${name}`, pathType: 'Prefix', backend }] } },
        ],
      },
    }
    const path = ofNamespace(namespace)
    const changed = await ask(this.api.local, `${path}/${name}`, { method: 'PUT', body })
    if (changed.status === 200) return
    const space = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }
    await ask(this.api.local, '/api/v1/namespaces', { method: 'POST', body: space })
    const created = await ask(this.api.local, path, { method: 'POST', body })
    assert.is(created.status, 201, created.text)
  }

  async remove(name: string, namespace = 'default') {
    const response = await ask(this.api.local, `${ofNamespace(namespace)}/${name}`, { method: 'DELETE' })
    assert.is(response.status, 200, response.text)
  }

  /** Compacts the change log, by exceeding its size limit. */
  forgetChanges() {
    const { log } = this.api.world
    const changes = log.consensus('reader').changes()
    const note = { index: log.state.index, command: { type: 'audit/Note' }, changes: [] } as never
    changes.add(note, CHANGES_KEPT_BYTES_MAX * 1.2)
    assert.ok(changes.firstIndex >= log.state.index, 'earlier changes are compacted')
  }

  async read(path: string, { status = 200, accept = 'application/json' } = {}): Promise<Listed> {
    const response = await ask(this.api.local, path, { headers: { accept } })
    assert.is(response.status, status, `${path} returned ${response.text}`)
    return response.json<Listed>()
  }

  watch(query: string, { accept = 'application/json', path = INGRESSES } = {}): Promise<Stream> {
    return follow(this.api.local, `${path}?watch=true&${query}`, { headers: { accept } })
  }
}

export const namesOf = ({ items }: Pick<Listed, 'items'>): readonly string[] =>
  items.map(({ metadata: { namespace, name } }) => `${namespace}/${name}`)
